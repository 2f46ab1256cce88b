using Divvy.Access.Roles;
using Divvy.Client.Etcd;
using Divvy.Coordination;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Mirror;
using Divvy.Core.Identity;
using Divvy.Ownership.Peers;
using Divvy.Ownership.Streams;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;

namespace Divvy.Ownership.Routing;

/// <summary>Sends routing tables: a snapshot no older than what the router has, then what changes.
/// Thread-safe.</summary>
internal sealed class RoutingPublisher(
    IEtcdClient store,
    StoreMirror mirror,
    NamespaceLookup lookup,
    StreamSender sender,
    StreamLimit limit,
    CoordinationOptions options,
    TimeProvider time)
{
    private readonly Lock gate = new();
    private readonly SortedDictionary<long, (RoutingSubscriber Subscriber, string Space)> subscribers = [];
    private readonly LargeTables large = new();
    private long lastSubscriber;
    private readonly Func<StoreSnapshot> newest = () => mirror.Current;

    public required PeerKeyLoop PeerKeys { get; init; }

    public required OlderPeerRegistry OlderPeers { get; init; }

    public int Count
    {
        get
        {
            lock (gate)
                return subscribers.Count;
        }
    }

    /// <summary>Runs on the mirror's loop. Whoever subscribed first is told first.</summary>
    public void Observe(MirrorUpdate update)
    {
        var changes = update.Changes.ToDictionary(change => change.Name, StringComparer.Ordinal);
        lock (gate)
        {
            foreach (var (subscriber, space) in subscribers.Values)
            {
                if (changes.TryGetValue(space, out var change))
                    subscriber.Observe(change);
            }
        }
    }

    /// <inheritdoc cref="RoutingSubscriber.PeersChanged"/>
    public void PeersChanged()
    {
        lock (gate)
        {
            foreach (var (subscriber, _) in subscribers.Values)
                subscriber.PeersChanged();
        }
    }

    public async ValueTask HandleAsync(
        WatchRoutingRequest request, IRpcWriter<RoutingUpdate> responses, RpcServerContext context)
    {
        // A router keeps its table while servers are unavailable, but not when their store has lost its routes.
        using var place = limit.Enter(ifStopped: RpcStatusCode.DataLoss);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, limit.Stopping);
        var caller = context.FindFeature<Caller>();
        var subscriber = new RoutingSubscriber(
            request.UsesCredentials ? new CredentialIssuer(request.Namespace, caller) : null, large)
        {
            KeepsHistory = options.TakesReports,
        };
        var number = Interlocked.Increment(ref lastSubscriber);
        try
        {
            await CatchUpAsync(request, stop.Token).ConfigureAwait(false);
            using var older = request.UsesCredentials
                ? null
                : OlderPeers.Add(request.Namespace, $"a router at {caller?.Address ?? context.Peer}");
            lock (gate)
                subscribers.Add(number, (subscriber, request.Namespace));
            await SendAsync(subscriber, request.Namespace, responses, stop.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (limit.Stopping.IsCancellationRequested)
        {
            throw new RpcException(RpcStatusCode.Unavailable, $"server {options.ServerId} is stopping: use another");
        }
        catch (EtcdException failure)
        {
            throw new RpcException(
                RpcStatusCode.Unavailable,
                $"server {options.ServerId} cannot reach its store: {failure.Message}", inner: failure);
        }
        finally
        {
            lock (gate)
                subscribers.Remove(number);
        }
    }

    private async Task CatchUpAsync(WatchRoutingRequest request, CancellationToken cancellationToken)
    {
        using var late = new CancellationTokenSource(options.OpenTimeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        try
        {
            await lookup.FindAsync(request.Namespace, both.Token).ConfigureAwait(false);
            if (mirror.Current.Revision.Value < request.KnownRevision)
                await RequireRevisionAsync(request.KnownRevision, both.Token).ConfigureAwait(false);
            await mirror.WaitForAsync(new Revision(request.KnownRevision), both.Token).ConfigureAwait(false);
            if (request.UsesCredentials)
                await PeerKeys.EnsureAsync(both.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
            when (late.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw new RpcException(
                RpcStatusCode.Unavailable,
                $"server {options.ServerId} has not caught up with revision {request.KnownRevision}:"
                    + " its store is behind or unavailable");
        }
    }

    /// <summary>The read is linearizable, so a store with a lower revision is not just lagging (D9).</summary>
    /// <exception cref="RpcException">Out of range: the router's table is of another history.</exception>
    private async Task RequireRevisionAsync(long known, CancellationToken cancellationToken)
    {
        var anyKey = EtcdRange.Key(new StoreLayout(options.Prefix).ClusterId);
        var read = await store.GetAsync(anyKey, null, cancellationToken).ConfigureAwait(false);
        if (read.Revision >= known)
            return;
        throw new RpcException(
            RpcStatusCode.OutOfRange,
            $"the store is at revision {read.Revision}, and the router has seen {known}, so the store was restored or"
                + " replaced. A router of version 0.4.0 or earlier must be restarted");
    }

    private async Task SendAsync(
        RoutingSubscriber subscriber,
        string space,
        IRpcWriter<RoutingUpdate> responses,
        CancellationToken cancellationToken)
    {
        while (true)
        {
            await subscriber.WaitAsync(cancellationToken).ConfigureAwait(false);
            var isLarge = subscriber.IsSnapshotDue && mirror.Current.Get(space).Shards.Count >= LargeTables.MinShards;
            await (isLarge ? large.SendAsync(SendNextAsync, cancellationToken) : SendNextAsync()).ConfigureAwait(false);
        }

        Task SendNextAsync() => subscriber.TryTake(newest, space) is { } update
            ? sender.SendAsync(responses, update, cancellationToken)
            : Task.CompletedTask;
    }
}
