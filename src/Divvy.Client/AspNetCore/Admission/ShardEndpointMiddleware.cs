using Divvy.Client.Hosting;
using Divvy.Client.Http;
using Divvy.Client.Metering;
using Divvy.Client.Overload;
using Divvy.Client.Requests;
using Divvy.Client.Routing;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Timeouts;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Client.AspNetCore.Admission;

/// <summary>Stands before each endpoint that requires a shard, wherever in the pipeline it runs. Thread-safe.</summary>
/// <remarks>A request that carries a router's headers is treated as <see cref="AdmissionMiddleware"/> treats it: its
/// sender knows the way, or learns it from a 421. Any other comes from a caller that knows nothing of shards, and is
/// brought to the owner by <see cref="OwnerSearch"/>.</remarks>
internal sealed class ShardEndpointMiddleware
{
    private readonly ShardHost host;
    private readonly ShardRouter router;
    private readonly AdmissionMiddleware door;
    private readonly OwnerSearch search;

    public ShardEndpointMiddleware(ShardHost host, HostRouting routing)
    {
        this.host = host;
        routing.Start();
        router = routing.Router;
        door = new AdmissionMiddleware(host, router);
        search = new OwnerSearch(host, router, door);
    }

    public async Task InvokeAsync(HttpContext context, ShardKey rule, KeySpelling? spelling, RequestDelegate next)
    {
        if (!ShardRequestHeaders.TryRead(context.Request.Headers, out var headers, out var error)
            || !rule.TryRead(context, out var key, out error))
        {
            await ShardProblems.InvalidAsync(context, host, Sentence(error)).ConfigureAwait(false);
            return;
        }
        if (headers.Namespace is { } space && space != host.Namespace)
        {
            await ShardProblems.ForeignAsync(context, host, space).ConfigureAwait(false);
            return;
        }
        if (host.IsForeign(context.Request.Headers[ShardHeaders.Cluster]))
        {
            await ShardProblems.OtherClusterAsync(context, host).ConfigureAwait(false);
            return;
        }
        var inside = context.Features.Get<IShardFeature>();
        if (inside is null && !host.IsListed && spelling?.Read(context) is { } seen && seen != key)
            (headers, key) = Respell(context, headers, key, seen, next);
        var own = FindShard(KeyHash.Of(key));
        var named = inside?.Shard ?? headers.Shard;
        var refusal = KeyAgreement.Refuse(rule.Source, key, headers.Key, named, own)
            ?? (inside is null ? null : KeyAgreement.RefuseShard(context, host, inside.Shard, key, headers.Key));
        if (refusal is not null)
        {
            await ShardProblems.InvalidAsync(context, host, Sentence(refusal)).ConfigureAwait(false);
            return;
        }
        if (inside is not null)
        {
            // UseShardHost stands before the routing and has let it in, without knowing the endpoint's key.
            context.RequestServices.GetRequiredService<CurrentShard>().Key = key;
            await next(context).ConfigureAwait(false);
            return;
        }
        if (headers.IsRouted && (named ?? own) is { } shard)
        {
            await door.HandleAsync(context, headers, shard, key, next).ConfigureAwait(false);
            return;
        }
        await SearchAsync(context, headers, own, key, next).ConfigureAwait(false);
    }

    /// <summary>The handler has another spelling of the key than the path, and that spelling is the key. But the path's
    /// was the key in earlier versions, so it stays the key where values are stored under it. Only its owner knows.
    /// </summary>
    private (ShardRequestHeaders Headers, string Key) Respell(
        HttpContext context, ShardRequestHeaders headers, string written, string seen, RequestDelegate next)
    {
        if (headers.Key == seen)
            return (headers with { WrittenKey = written }, seen);
        if (host.Options.Store is null && !headers.IsRouted && (headers.Key ?? written) == written)
            return (Reroute(), seen);
        return (headers with { Divert = DivertAsync }, written);

        ShardRequestHeaders Reroute()
        {
            RequestArrival.Of(context).Reroute(seen);
            return new(null, headers.Namespace, default, default, false, headers.Within, seen) { WrittenKey = written };
        }

        async Task<bool> DivertAsync(ShardAdmission admission)
        {
            if (!admission.IsReplica && host.Options.Store is { } store
                && await store.HasValuesAsync(written).ConfigureAwait(false))
                return false;
            admission.Dispose();
            await SearchAsync(context, Reroute(), FindShard(KeyHash.Of(seen)), seen, next).ConfigureAwait(false);
            return true;
        }
    }

    private async Task SearchAsync(
        HttpContext context, ShardRequestHeaders headers, ShardId? own, string key, RequestDelegate next)
    {
        var arrivedMs = host.Time.NowMs();
        try
        {
            var admission = (own is { } known ? host.TryEnter(known) : null)
                ?? await search.FindAsync(context, headers, key).ConfigureAwait(false);
            if (admission is not null)
                await door.ServeAsync(context, headers, admission, key, next).ConfigureAwait(false);
            // The middleware of request timeouts responds to this. Its token looks like a caller that has left.
            else if (!context.Response.HasStarted && context.Features.Get<IHttpRequestTimeoutFeature>() is { } timeout)
                timeout.RequestTimeoutToken.ThrowIfCancellationRequested();
        }
        finally
        {
            if (host.Time.NowMs() - arrivedMs >= TrafficMeter.TimeoutMs && !context.Response.HasStarted
                && context.RequestAborted.IsCancellationRequested)
                router.CountUnanswered(null, key);
        }
    }

    private ShardId? FindShard(ulong hash) => router.Table.Find(hash)?.Shard ?? host.FindShard(hash);

    private static string Sentence(string text) => char.ToUpperInvariant(text[0]) + text[1..];
}
