using Divvy.Client.Hosting;
using Divvy.Client.Peers;
using Divvy.Client.Requests;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Client.Storage;

/// <summary>Receives what a server asks for an operator: <c>POST /_divvy/values/{namespace}</c>. Thread-safe.</summary>
internal sealed class OperatorEndpoint(ShardHost host, OpenShards shards) : IPeerEndpoint
{
    private readonly OperatorValues values = new(host, new(shards));
    private readonly OperatorShapes shapes = new(host, shards);

    public PathString Prefix { get; } = OperatorProtocol.Prefix;

    /// <summary>Adds the route to the host of a namespace that has a store.</summary>
    public static void AddTo(IServiceCollection services, string space) =>
        services.AddSingleton<PeerEndpointSource>(provider => host => host.Namespace == space
            ? new OperatorEndpoint(host, provider.GetRequiredKeyedService<OpenShards>(space))
            : null);

    public async Task HandleAsync(HttpContext context, string? path)
    {
        // The middleware also admits routers, which have only the role view, and anyone while older peers exist.
        if (context.Features.Get<RequestArrival>()?.Peer is not { IsHost: true, Purpose: PeerPurpose.Connect })
        {
            await ShardProblems.NoCredentialAsync(context, host).ConfigureAwait(false);
            return;
        }
        if (path != $"/{host.Namespace}" || await ReadAsync(context).ConfigureAwait(false) is not { } request)
        {
            await ShardProblems.InvalidAsync(context, host, "This is not a request for the values of this instance.")
                .ConfigureAwait(false);
            return;
        }
        var running = request.Shapes is { } order
            ? shapes.RunAsync(order, context.RequestAborted)
            : values.RunAsync(request, context.RequestAborted);
        var response = (await running.ConfigureAwait(false)).ToByteArray();
        (context.Response.ContentType, context.Response.ContentLength) = (OperatorProtocol.MediaType, response.Length);
        await context.Response.Body.WriteAsync(response, context.RequestAborted).ConfigureAwait(false);
    }

    /// <summary>Null: the request is malformed or too large.</summary>
    private static async Task<OperatorRequest?> ReadAsync(HttpContext context)
    {
        if (!HttpMethods.IsPost(context.Request.Method)
            || context.Request.ContentLength is not (> 0 and <= OperatorProtocol.MaxRequestBytes and var length))
            return null;
        // The application's limit is for its own requests.
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size)
            size.MaxRequestBodySize = null;
        var body = context.Request.BodyReader;
        var read = await body.ReadAtLeastAsync((int)length, context.RequestAborted).ConfigureAwait(false);
        try
        {
            return OperatorRequest.Parser.ParseFrom(read.Buffer);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
        finally
        {
            body.AdvanceTo(read.Buffer.End);
        }
    }
}
