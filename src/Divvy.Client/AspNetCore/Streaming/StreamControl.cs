using Divvy.Client.Requests;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.SignalR;

namespace Divvy.Client.AspNetCore.Streaming;

/// <summary>Recognizes a stream and cuts it off, from another thread than its handler's. It uses only
/// what was taken from the <see cref="HttpContext"/> beforehand, which is not thread-safe.</summary>
internal readonly struct StreamControl(HttpContext context)
{
    /// <summary>HTTP/2's REFUSED_STREAM, which gRPC clients report as UNAVAILABLE.</summary>
    private const int RefusedStream = 7;

    private readonly Endpoint? endpoint = context.GetEndpoint();
    private readonly string method = context.Request.Method;
    private readonly IHttpResponseFeature response = context.Features.GetRequiredFeature<IHttpResponseFeature>();

    /// <summary>The server's own; null: the request is no gRPC call.</summary>
    public IHttpResetFeature? Reset { get; } =
        GrpcCall.Is(context.Request) ? context.Features.Get<IHttpResetFeature>() : null;

    /// <summary>The server's own.</summary>
    public IHttpRequestLifetimeFeature? Lifetime { get; } = context.Features.Get<IHttpRequestLifetimeFeature>();

    public bool IsHub => endpoint?.Metadata.GetMetadata<HubMetadata>() is not null;

    /// <summary>Whether the endpoint says which kind of gRPC method it is.</summary>
    public bool IsKnownMethod => endpoint?.Metadata.GetMetadata<GrpcMethodMetadata>() is not null;

    public bool HasStarted => response.HasStarted;

    /// <summary>It can change until the response has started.</summary>
    public StreamKind Kind =>
        endpoint?.Metadata.GetMetadata<GrpcMethodMetadata>()?.Method.Type
            is MethodType.ServerStreaming or MethodType.DuplexStreaming ? StreamKind.Grpc
        : HasStarted && IsUpgrade ? StreamKind.Upgrade
        : (IsHub && HttpMethods.IsGet(method)) || (HasStarted && IsEventStream) ? StreamKind.Events
        : StreamKind.None;

    private bool IsUpgrade =>
        response.StatusCode == StatusCodes.Status101SwitchingProtocols || HttpMethods.IsConnect(method);

    private bool IsEventStream =>
        response.Headers.ContentType.ToString().StartsWith("text/event-stream", StringComparison.OrdinalIgnoreCase);

    /// <summary>Ends the response without completing it.</summary>
    public void Abort() => Lifetime?.Abort();

    /// <summary>Ends a stream that has delivered a message, in a way after which clients reconnect. Before the first
    /// message, grpc-go would take this code to mean that nothing has run, and would repeat the call silently.
    /// </summary>
    public void AbortAfterMessage()
    {
        if (Reset is not null)
            Reset.Reset(RefusedStream);
        else
            Abort();
    }
}
