using Divvy.Client.Hosting;
using Divvy.Client.Http;
using Divvy.Client.Requests;
using Divvy.Core.Keys;
using Microsoft.AspNetCore.Http;

namespace Divvy.Client.AspNetCore.Admission;

/// <summary>Lets requests in by the shard they name or by a key that is found for all endpoints in one way. Endpoints
/// with a rule of their own (<c>RequireShard</c>) are left to their <see cref="ShardEndpointMiddleware"/>.</summary>
internal sealed class ShardHostMiddleware(
    RequestDelegate next, ShardHost host, ShardMiddlewareOptions options, EndpointWarnings warnings)
{
    private readonly AdmissionMiddleware door = new(host);

    public Task InvokeAsync(HttpContext context)
    {
        if (context.GetEndpoint()?.Metadata.GetMetadata<IShardRule>() is not null)
            return next(context);
        if (!ShardRequestHeaders.TryRead(context.Request.Headers, out var headers, out var error))
            return ShardProblems.InvalidAsync(context, host, error);
        var key = options.KeySelector(context);
        if (key is not null && KeyAgreement.Refuse("its endpoint's key", key, headers.Key, null, null) is { } refusal)
            return ShardProblems.InvalidAsync(context, host, refusal);
        if (headers.Shard is null && key is null)
        {
            warnings.ReachedWithoutKey(context.GetEndpoint());
            return next(context);
        }
        if (headers.Namespace is { } space && space != host.Namespace)
            return ShardProblems.ForeignAsync(context, host, space);
        if (host.IsForeign(context.Request.Headers[ShardHeaders.Cluster]))
            return ShardProblems.OtherClusterAsync(context, host);
        return (headers.Shard ?? host.FindShard(KeyHash.Of(key))) is { } shard
            ? door.HandleAsync(context, headers, shard, key, next)
            : ShardProblems.NoShardAsync(context, host, key!);
    }
}
