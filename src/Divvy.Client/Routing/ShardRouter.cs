using System.Collections.Concurrent;
using Divvy.Client.Connections;
using Divvy.Client.Metering;
using Divvy.Client.Overload;
using Divvy.Client.Peers;
using Divvy.Client.Servers;
using Divvy.Core.Identity;
using Divvy.Core.Routing;
using Divvy.Rpc;
using Divvy.Rpc.Client;
using Divvy.Rpc.Sharding;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Client.Routing;

/// <summary>Finds the owner of a key in an in-memory routing table that a server stream keeps up to date.</summary>
/// <remarks>Lookups read an immutable table, and do not block or allocate. The table never reverts to an older version,
/// unless the servers' store was restored or replaced. It is kept while all servers are down, when it stays valid
/// except for crashed instances. Thread-safe.</remarks>
public sealed class ShardRouter : IAsyncDisposable
{
    private const int MaxLanes = 4_096;

    /// <summary>How long requests still wait after <see cref="ExpectNoOwners"/>: an instance may be starting.</summary>
    private static readonly TimeSpan lastWait = TimeSpan.FromSeconds(1);

    private readonly ShardRouterOptions options;
    private readonly ServerChannels servers;
    private readonly TimeProvider time;
    private readonly Random dice;
    private readonly ILogger logger;
    private readonly CancellationTokenSource stopping = new();

    // Not disposed: it has no timer, and a request may still hold its token.
    private readonly CancellationTokenSource ownersGone = new();

    private readonly TaskCompletionSource<RoutingTable> first = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock gate = new();
    private readonly ConcurrentDictionary<string, InstanceLanes> lanes = new(StringComparer.Ordinal);
    private readonly ProbeLoop probes;
    private readonly TrafficReporter reporter;
    private RoutingTable table = RoutingTable.Empty;
    private TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task? running;
    private bool disposed;

    /// <summary>The store lacks the table's revision, so the next snapshot replaces the table (D9).</summary>
    private bool isOfLostHistory;

    /// <param name="options">The options, which are validated here.</param>
    /// <param name="servers">The server channels. The router does not dispose them.</param>
    /// <param name="time">The clock, or null for the system clock.</param>
    /// <param name="logger">The logger, or null to disable logging.</param>
    /// <param name="dice">The random source for retry jitter, or null for the system's.</param>
    /// <exception cref="ArgumentException">Options are invalid. The message lists them.</exception>
    public ShardRouter(
        ShardRouterOptions options,
        ServerChannels servers,
        TimeProvider? time = null,
        ILogger<ShardRouter>? logger = null,
        Random? dice = null)
    {
        ArgumentNullException.ThrowIfNull(servers);
        OptionErrors.ThrowIfAny(ShardRouterOptionsValidator.Errors(options));
        this.options = options;
        this.servers = servers;
        this.time = time ?? TimeProvider.System;
        this.dice = dice ?? Random.Shared;
        this.logger = logger?.Escaped() ?? NullLogger<ShardRouter>.Instance;
        probes = new ProbeLoop(this, this.logger);
        Proxies = new ProxyLog(this.logger);
        reporter = new TrafficReporter(options.Namespace, "", servers, this.time);
    }

    public string Namespace => options.Namespace;

    /// <summary>Why the table is not being updated, or null if it is or no server has been tried yet.</summary>
    public RpcException? LastFailure { get; private set; }

    /// <summary>The current routing table. It is empty until the first snapshot arrives.</summary>
    public RoutingTable Table => Volatile.Read(ref table);

    /// <summary>A server's statement that the store has lost changes, which stands until the next table arrives; null:
    /// there is none (D9).</summary>
    internal string? StoreLoss { get; private set; }

    internal ProxyLog Proxies { get; init; }

    internal TimeProvider Time => time;

    internal ServerChannels Servers => servers;

    internal Random Random => dice;

    /// <summary>Counts the requests that reach no owner, and those of a gateway.</summary>
    internal TrafficMeter Traffic => reporter.Meter;

    /// <summary>The id of the cluster that the table is of; null: its servers have not named one.</summary>
    internal string? Cluster { get; private set; }

    /// <summary>What this router proves itself with; null: no server has issued a credential.</summary>
    internal PeerCredential? Credential { get; private set; }

    /// <summary>The instance in this process, if any. That it reaches itself says nothing about the network.</summary>
    internal InstanceId LocalInstance { get; set; }

    /// <summary>Returns a clause that says why that instance takes no shard; empty: it takes some.</summary>
    internal Func<string>? ExplainNoOwner { get; set; }

    /// <summary>Cancelled when requests should no longer wait for an owner. See <see cref="ExpectNoOwners"/>.</summary>
    internal CancellationToken OwnersGone => ownersGone.Token;

    /// <summary>Checks whether an address accepts connections.</summary>
    internal Func<string, CancellationToken, Task<bool>> Probe { get; init; } = PortProbe.ConnectAsync;

    /// <summary>Finds the route for a key. Returns null if no known shard covers it.</summary>
    public RouteEntry? Find(ReadOnlySpan<char> key) => Table.Find(key);

    /// <summary>Finds the route for a shard. Returns null if the shard is unknown.</summary>
    public RouteEntry? Find(ShardId shard) => Table.Find(shard);

    /// <summary>Starts tracking the routing table and returns immediately. Call it only once.</summary>
    public void Start()
    {
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(disposed, this);
            if (running is not null)
                throw new InvalidOperationException($"the router of {options.Namespace} was already started");
            running = RunAsync(stopping.Token);
            _ = reporter.RunAsync(stopping.Token);
        }
    }

    /// <summary>Waits for the first snapshot and returns the table.</summary>
    public Task<RoutingTable> WaitForTableAsync(CancellationToken cancellationToken = default) =>
        first.Task.WaitAsync(cancellationToken);

    /// <summary>Waits until the table differs from the one that the caller has seen.</summary>
    public async Task<RoutingTable> WaitForChangeAsync(RoutingTable seen, CancellationToken cancellationToken = default)
    {
        await ChangeAfter(seen).WaitAsync(cancellationToken).ConfigureAwait(false);
        return Table;
    }

    /// <summary>Completes when the table is another one than the caller has seen.</summary>
    internal Task ChangeAfter(RoutingTable seen)
    {
        lock (gate)
            return ReferenceEquals(table, seen) ? changed.Task : Task.CompletedTask;
    }

    /// <summary>Reports that this process is stopping and that no other instance takes its shards. Requests that wait
    /// for an owner then fail soon, because they would only delay the stop until their deadlines.</summary>
    internal void ExpectNoOwners() => _ = EndWaitsAsync();

    private async Task EndWaitsAsync()
    {
        await Task.Delay(lastWait, time, CancellationToken.None).ConfigureAwait(false);
        await ownersGone.CancelSafelyAsync().ConfigureAwait(false);
    }

    /// <summary>Applies the route from a 421 response if it is newer than the known route.</summary>
    public void Learn(RouteEntry hint) => Update(current => current.WithNewer(hint));

    /// <summary>The same for a result of <see cref="RetryPolicy"/>. False: there is no newer route.</summary>
    internal bool TryLearn(RouteEntry? hint)
    {
        if (hint is not null)
            Learn(hint);
        return hint is not null;
    }

    /// <summary>The requests of this process to an instance. Lanes that nobody uses go when instances have come and
    /// gone many times.</summary>
    internal InstanceLanes LanesTo(string address)
    {
        if (lanes.TryGetValue(address, out var lane))
            return lane;
        if (lanes.Count >= MaxLanes)
        {
            foreach (var (unused, _) in lanes.Where(entry => entry.Value.IsUnused).ToArray())
                lanes.TryRemove(unused, out _);
        }
        return lanes.GetOrAdd(address, static (_, time) => new InstanceLanes(time), time);
    }

    /// <summary>Counts a request that has failed without a response from the owner of its shard or key.</summary>
    internal void CountUnanswered(ShardId? shard, string? key) => Traffic.RecordUnanswered(
        (shard is { } named ? Find(named) : Table.IsListed ? null : Find(key))?.Shard);

    /// <inheritdoc cref="RequestLane.TakeUnanswered"/>
    internal List<string> TakeUnanswered(long ageMs) =>
        [.. lanes.Where(lane => lane.Value.TakeUnanswered(ageMs)).Select(lane => lane.Key)];

    /// <summary>Whether an attempt that has had to wait for its turn should go. If its shard has moved meanwhile, its
    /// place is left.</summary>
    internal bool IsStillTheWay(RoutingTable seen, RouteEntry entry, RequestLane lane, in LaneTurn turn)
    {
        if (turn.Verdict != LaneVerdict.Go)
            return false;
        if (ReferenceEquals(Table, seen) || Find(entry.Shard)?.Revision == entry.Revision)
            return true;
        lane.Leave(turn, isAnswered: false);
        return false;
    }

    /// <summary>Stops updating the table. The last table remains available.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (gate)
        {
            if (disposed)
                return;
            disposed = true;
        }
        await stopping.CancelSafelyAsync().ConfigureAwait(false);
        if (running is not null)
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        first.TrySetCanceled(CancellationToken.None);
        stopping.Dispose();
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        var rotation = new ServerRotation(servers, options.ReconnectMin, options.ReconnectMax, dice);
        while (!cancellationToken.IsCancellationRequested)
        {
            var channel = rotation.Current;
            try
            {
                await FollowAsync(channel, rotation, cancellationToken).ConfigureAwait(false);
                LastFailure = null;
            }
            catch (RpcException failure)
            {
                // The server in a node starts after the router and stops before it, and the node logs why it is away.
                // A memberless node cancels the stream when it changes its member.
                var isOwnServer = channel is not HttpChannel
                    && failure.Code is RpcStatusCode.Unavailable or RpcStatusCode.Cancelled;
                if (LastFailure?.Detail != failure.Detail && !isOwnServer)
                    logger.StreamLost(options.Namespace, channel.Target, Table.Revision.Value, failure.Message);
                LastFailure = failure;
                isOfLostHistory |= failure.Code == RpcStatusCode.OutOfRange;
                if (failure.Code is RpcStatusCode.OutOfRange or RpcStatusCode.DataLoss)
                    StoreLoss = failure.Detail;
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                // An update that cannot be read, or a mistake of ours: without its loop the router would stay as it is.
                logger.StreamFailed(failure, options.Namespace, channel.Target);
            }
            await Task.Delay(rotation.MoveOn(), time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task FollowAsync(IRpcChannel channel, ServerRotation rotation, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task? probing = null;
        try
        {
            await FollowAsync(channel, rotation, StartProbing, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            await ended.CancelSafelyAsync().ConfigureAwait(false);
            await (probing ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        void StartProbing(ProbeTargets targets)
        {
            probes.List(targets);
            probing ??= probes.RunAsync(channel, ended.Token);
        }
    }

    private async Task FollowAsync(
        IRpcChannel channel, ServerRotation rotation, Action<ProbeTargets> probe, CancellationToken cancellationToken)
    {
        var request = new WatchRoutingRequest
        {
            Namespace = options.Namespace,
            KnownRevision = isOfLostHistory ? 0 : Table.Revision.Value,
            UsesCredentials = true,
        };
        var updates = channel.ServerStreamAsync(ShardingMethods.WatchRouting, request, null, cancellationToken);
        await foreach (var update in updates.ConfigureAwait(false))
        {
            ClientMetrics.RoutingUpdates.Measure(1, new KeyValuePair<string, object?>("namespace", options.Namespace));
            rotation.Succeeded();
            LastFailure = null;
            Cluster = update.Cluster.Length > 0 ? update.Cluster : null;
            Credential = PeerCredential.Of(update.Credential, Credential) ?? Credential;
            if (update.Probes is { } targets)
                probe(targets);
            if (update.KeepsHistory)
                reporter.Enable();
            var before = Table;
            foreach (var route in update.Routes)
                PassLimits(before.Find(new ShardId(route.Shard))?.Address, route.Owner?.Address);
            var change = RoutingMessages.ToChange(update);
            Update(current => (isOfLostHistory ? RoutingTable.Empty : current).Apply(change));
            isOfLostHistory = false;
            StoreLoss = null;
            foreach (var address in RoutingMessages.LostOwners(update, before))
                lanes.GetValueOrDefault(address)?.Abandon();
            if (update.Snapshot)
                logger.TableReceived(options.Namespace, Table.Count, Table.Revision.Value, channel.Target);
            first.TrySetResult(Table);
        }
    }

    private void PassLimits(string? from, string? to)
    {
        if (from is not null && to is { Length: > 0 } && from != to && lanes.TryGetValue(from, out var former))
            LanesTo(to).Inherit(former);
    }

    private void Update(Func<RoutingTable, RoutingTable> change)
    {
        TaskCompletionSource signal;
        lock (gate)
        {
            var next = change(table);
            if (ReferenceEquals(next, table))
                return;
            Volatile.Write(ref table, next);
            signal = changed;
            changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
        signal.SetResult();
    }
}
