using System.Diagnostics;
using Divvy.Client.Hosting;
using Divvy.Client.Routing;
using Divvy.Core.HotKeys;
using Divvy.Core.Keys;
using Divvy.Core.Routing;
using Divvy.Gateway.Caching;
using Divvy.Gateway.Copies;
using Divvy.Gateway.Direct;
using Divvy.Gateway.Forwarding;
using Divvy.Gateway.Headers;
using Divvy.Gateway.Heat;
using Divvy.Gateway.Instances;
using Divvy.Gateway.Problems;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Timeouts;
using Microsoft.AspNetCore.ResponseCaching;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Yarp.ReverseProxy.Forwarder;

namespace Divvy.Gateway;

/// <summary>Forwards HTTP requests to the owners of their keys. Thread-safe.</summary>
/// <remarks><para>Each request is sent to the owner of its shard, and retried if the shard has moved. Request and
/// response bodies are streamed.</para>
/// <para>Reads can be served from a cache (<see cref="CacheMode"/>). Concurrent identical reads then cost the owner one
/// request, and no read returns a value older than an acknowledged write. By default, only hot keys are
/// cached.</para></remarks>
public sealed class ShardGateway : IDisposable
{
    /// <summary>The states of resources take at most <c>CacheBytes</c> divided by this, in addition.</summary>
    private const int ResourceShare = 8;

    private readonly ShardRouter router;
    private readonly HttpMessageInvoker owners;
    private readonly HttpMessageInvoker instances;
    private readonly CopyAgent copies;
    private readonly DirectLane direct;
    private readonly OwnerForwarder forwarder;
    private readonly ReplicaChoice replicas;
    private readonly WriteGuard writes;
    private readonly double? keyLimit;
    private readonly TimeProvider time;
    private readonly AnswerDesk desk;
    private readonly GatewayMetrics metrics;
    private readonly GatewayTraffic traffic;
    private CacheSettings cache;

    /// <param name="router">The router that locates shards. The gateway does not dispose it.</param>
    /// <param name="options">The options, which are validated here.</param>
    /// <param name="forwarder">Streams requests and responses.</param>
    /// <param name="time">The clock, or null for the system clock.</param>
    /// <param name="logger">Logs hot keys, and options that have no effect. Null disables logging.</param>
    /// <exception cref="ArgumentException">Options are invalid. The message lists them.</exception>
    public ShardGateway(
        ShardRouter router,
        ShardGatewayOptions options,
        IHttpForwarder forwarder,
        TimeProvider? time = null,
        ILogger<ShardGateway>? logger = null)
    {
        ArgumentNullException.ThrowIfNull(router);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(forwarder);
        OptionErrors.ThrowIfAny(ShardGatewayOptionsValidator.Errors(options));
        this.router = router;
        // Copies of answers end by it, also while the machine sleeps.
        this.time = time ??= BootTimeProvider.Instance;
        keyLimit = options.KeyLimit;
        var standings = new InstanceStandings(time);
        var limits = new ForwardingLimits(
            options.Deadline, options.EffectiveResponseTimeout, options.MaxConnectionsPerInstance,
            options.MaxHeaderBytes);
        owners = OwnerInvoker.Create(router, limits, standings, time);
        direct = new DirectLane(router, limits, standings);
        var load = new InstanceLoad(options.MaxRequestsPerInstance);
        this.forwarder = new OwnerForwarder(forwarder, owners, direct, load);
        replicas = new ReplicaChoice(load, Random.Shared);
        var fence = new WriteFence();
        writes = new WriteGuard(fence, options.Deadline, time);
        instances = OwnerInvoker.CreatePlain();
        copies = new CopyAgent(router, instances, fence.Pass, time, new Random());
        var resources = new ResourceRegistry(options.CacheEntries, options.CacheBytes / ResourceShare, time);
        desk = new AnswerDesk(
            new ReadCache<AnswerId, StoredAnswer>(fence, options.CacheEntries, options.CacheBytes, time, new Random())
            {
                IdOf = answer => answer.Id,
            },
            resources,
            new AnswerLoader(owners, copies, load, resources, options.MaxAnswerBytes, time),
            this.forwarder,
            time);
        cache = new CacheSettings(options.Cache, options.CacheTtl);
        var log = logger?.Escaped() ?? NullLogger<ShardGateway>.Instance;
        IneffectiveOptions.Warn(options, log);
        Heat = new HeatWatch(router, new HotKeyPolicy(), time, log);
        metrics = new GatewayMetrics(this, router.Namespace);
        traffic = new GatewayTraffic(router);
    }

    /// <summary>The current cache settings. Turning the cache off clears it.</summary>
    public CacheSettings Cache
    {
        get => Volatile.Read(ref cache);
        set
        {
            ArgumentNullException.ThrowIfNull(value);
            ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(value.TimeToLive, TimeSpan.Zero);
            Volatile.Write(ref cache, value);
            if (value.Mode == CacheMode.Off)
                desk.Clear();
        }
    }

    /// <summary>The number of cached responses.</summary>
    public int CacheCount => desk.Count;

    /// <summary>The memory used by cached responses, in bytes.</summary>
    public long CacheBytes => desk.Bytes;

    internal HeatWatch Heat { get; }

    internal ShardRouter Router => router;

    /// <summary>Clears the cache.</summary>
    public void ForgetAnswers() => desk.Clear();

    /// <summary>Handles a request for a key.</summary>
    public Task HandleAsync(HttpContext context, string key)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentException.ThrowIfNullOrEmpty(key);
        var startedAt = Stopwatch.GetTimestamp();
        var responding = traffic.CountAsync(context, key, startedAt, RouteAsync(context, key));
        return context.Features.Get<IHttpRequestTimeoutFeature>() is { } timeout
            ? ReportTimeoutAsync(context, responding, timeout)
            : responding;
    }

    /// <summary>The middleware of request timeouts responds only to an exception. Its token looks like a caller that
    /// has left.</summary>
    private static async Task ReportTimeoutAsync(
        HttpContext context, Task responding, IHttpRequestTimeoutFeature timeout)
    {
        await responding.ConfigureAwait(false);
        if (!context.Response.HasStarted)
            timeout.RequestTimeoutToken.ThrowIfCancellationRequested();
    }

    private Task RouteAsync(HttpContext context, string key)
    {
        // Once for all paths: a response's identity must not include a header that the owner never sees.
        HopHeaders.RemoveNamed(context.Request.Headers, context.Request.Headers.Connection);
        // UseResponseCaching ignores the query unless an endpoint names its keys, which only the owner's can.
        context.Features.Get<IResponseCachingFeature>()?.VaryByQueryKeys = ["*"];
        var hash = KeyHash.Of(key);
        Heat.Count(key, hash);
        // Where nobody has the shard yet, the routing handler waits for an owner.
        if (router.Table.Find(hash) is not { } route)
            return IsWrite(context.Request.Method)
                ? WriteAsync(context, key, hash, null)
                : forwarder.SendAsync(context, key, null);
        Heat.Traffic.Of(route.Shard).Asked();
        if (Activity.Current is { IsAllDataRequested: true } span)
            span.SetTag("key", key).SetTag("shard.id", route.Shard.Value);
        return IsWrite(context.Request.Method)
            ? WriteAsync(context, key, hash, route)
            : ReadAsync(context, key, hash, route);
    }

    public void Dispose()
    {
        metrics.Dispose();
        Heat.Dispose();
        copies.Dispose();
        instances.Dispose();
        direct.Dispose();
        owners.Dispose();
    }

    private static bool IsWrite(string method) =>
        !HttpMethods.IsGet(method) && !HttpMethods.IsHead(method) && !HttpMethods.IsOptions(method)
        && !HttpMethods.IsTrace(method);

    private async Task ReadAsync(HttpContext context, string key, ulong hash, RouteEntry route)
    {
        var settings = Cache;
        var hot = Heat.Find(hash);
        hot?.Read();
        var isLoaded = false;
        var isCached = settings.Mode == CacheMode.On
            || (settings.Mode == CacheMode.Auto && hot is not null && Heat.MayCool(hot));
        if (isCached)
        {
            var read = new CacheRead(key, hash, route, settings.TimeToLive, TryLoad);
            var result = await desk.TryAnswerAsync(context, read).ConfigureAwait(false);
            if (result.Obstacle is { } obstacle)
                hot?.NotCached(obstacle);
            if (result.IsAnswered)
            {
                metrics.Answered(fromMemory: !isLoaded);
                Activity.Current?.SetTag("cache_hit", !isLoaded);
                return;
            }
        }
        if (IsOverLimit(hot))
        {
            await GatewayProblems.LimitedAsync(context, key, keyLimit!.Value).ConfigureAwait(false);
            return;
        }
        var target = hot is not null && Heat.MayCool(hot) ? replicas.Choose(route) : route;
        if (target.IsReplica)
            hot!.SpreadOut();
        else
            CountLoad();
        metrics.Answered(fromMemory: false);
        Activity.Current?.SetTag("cache_hit", false);
        await forwarder.SendAsync(context, key, target).ConfigureAwait(false);

        bool TryLoad(bool isRefresh)
        {
            if (!isRefresh && IsOverLimit(hot))
                return false;
            CountLoad();
            return true;
        }

        void CountLoad()
        {
            isLoaded = true;
            Heat.Traffic.Of(route.Shard).Sent();
            hot?.Loaded();
        }
    }

    private bool IsOverLimit(HotKey? key) =>
        keyLimit is { } limit && key is not null && !key.MayPass(limit, time);

    /// <summary>A request that may change what is read for its key.</summary>
    private Task WriteAsync(HttpContext context, string key, ulong hash, RouteEntry? route)
    {
        var hot = Heat.Find(hash);
        if (IsOverLimit(hot))
            return GatewayProblems.LimitedAsync(context, key, keyLimit!.Value);
        hot?.Wrote();
        metrics.Answered(fromMemory: false);
        if (route is not null)
            Heat.Traffic.Of(route.Shard).Sent();
        return writes.RunAsync(hash, () => forwarder.SendAsync(context, key, route, copies.Name));
    }
}
