using System.Security.Cryptography.X509Certificates;
using Divvy.Rpc.Protocol;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Divvy.Rpc.Endpoints;

/// <summary>A call over HTTP/2 as its handler sees it.</summary>
internal sealed class HttpServerContext : RpcServerContext
{
    private readonly ServerCallContext call;
    private readonly HttpContext http;
    private readonly HttpCallLifetime lifetime;
    private RpcMetadata? requestMetadata;

    public HttpServerContext(ServerCallContext call, CancellationToken stopping)
    {
        (this.call, http) = (call, call.GetHttpContext());
        var timeout = call.Deadline == DateTime.MaxValue ? (TimeSpan?)null : call.Deadline - DateTime.UtcNow;
        lifetime = new HttpCallLifetime(http.Features, timeout, stopping);
    }

    public override string Method => call.Method;

    /// <summary>From the request itself: the gRPC server takes several values of a name that carries bytes for
    /// one.</summary>
    public override RpcMetadata RequestMetadata => requestMetadata ??= MetadataHeaders.Read(http.Request.Headers);

    public override string? FindMetadata(string name)
    {
        var values = http.Request.Headers[name];
        return values.Count == 0 ? null : values[^1];
    }

    public override string Peer => $"{http.Connection.RemoteIpAddress}:{http.Connection.RemotePort}";

    public override X509Certificate2? ClientCertificate => http.Connection.ClientCertificate;

    public override T? FindFeature<T>()
        where T : class => http.Features.Get<T>();

    public override TimeSpan? TimeLeft => lifetime.TimeLeft;

    public override CancellationToken CancellationToken => lifetime.Token;

    /// <summary>Why the call was cut short; null: it was not.</summary>
    public RpcStatus? CutShort => lifetime.StatusOfCancel();

    /// <summary>Whether a stream broke, and was not used wrongly.</summary>
    public bool IsClientGone(Exception exception, CancellationToken cancellationToken) =>
        HttpCallLifetime.IsClientGone(exception, cancellationToken)
        || (exception is InvalidOperationException && http.RequestAborted.IsCancellationRequested);

    /// <summary>What a handler gets that reads or writes after the client went away. The stream breaks before the
    /// request's token is cancelled.</summary>
    public OperationCanceledException ClientGone(Exception cause)
    {
        lifetime.Cancel(CancelReason.ClientGone);
        return new OperationCanceledException($"{Method}: the client is gone", cause, lifetime.Token);
    }

    public override async ValueTask WriteHeadersAsync(RpcMetadata headers)
    {
        MetadataHeaders.Check(headers);
        await call.WriteResponseHeadersAsync(headers.ToWire()).ConfigureAwait(false);
    }

    /// <summary>Makes a status the call's. What it throws is for the gRPC server alone.</summary>
    public void End(RpcStatus status)
    {
        lifetime.Dispose();
        if (status.Code != RpcStatusCode.OK)
        {
            throw new Grpc.Core.RpcException(
                new Status((StatusCode)status.Code, status.Detail), status.Trailers.ToWire());
        }
        if (status.Trailers.Count == 0)
            return;
        foreach (var entry in status.Trailers.ToWire())
            call.ResponseTrailers.Add(entry);
    }
}
