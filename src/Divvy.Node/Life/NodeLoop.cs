using Divvy.Client.Etcd;
using Divvy.Node.Clustering;
using Divvy.Ownership.Databases;
using Divvy.Server;
using Divvy.Store;
using Divvy.Store.Peers;

namespace Divvy.Node.Life;

/// <summary>The life of a node: it finds its cluster unless its disk knows it, is a member, and begins again as a new
/// node when it learns that it was removed. While the cluster has no room for it, it runs without a member. Without
/// a disk, it does all that again in each cluster that takes over its database. Thread-safe.</summary>
internal sealed class NodeLoop
{
    private static readonly TimeSpan leaveWithin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan lookEvery = TimeSpan.FromMilliseconds(50);

    private readonly NodeConfig config;
    private readonly INodeWorld world;
    private readonly NodeIdentity identity;
    private readonly PeerBook peers;
    private readonly Greeter greeter;
    private readonly MemberLink link;
    private readonly LeaseLoop? leases;
    private readonly TaskCompletionSource ready = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Not disposed: it has no timer.
    private readonly CancellationTokenSource stopping = new();
    private volatile NodeServer? server;
    private volatile MemberLoop? memberLoop;
    private volatile bool isLeaving;

    public NodeLoop(NodeConfig config, INodeWorld world)
    {
        (this.config, this.world) = (config, world);
        identity = new NodeIdentity(config, world);
        leases = config.Database is { } database ? new(config, database, identity, () => server, world) : null;
        peers = new PeerBook(config, leases ?? config.Discovery, world);
        greeter = new Greeter(identity, world);
        Channel = new OwnChannel(world.Time);
        link = new MemberLink(config, identity, Channel, world);
        Ready = Task.WhenAny(ready.Task, link.Ready);
        world.Serve(NodeServices.Absent());
    }

    public OwnChannel Channel { get; }

    public PeerDoor Door { get; } = new();

    /// <summary>Completes when a server first answers on <see cref="Channel"/>.</summary>
    public Task Ready { get; }

    /// <summary>Fails when the node cannot go on.</summary>
    public Task Running { get; private set; } = Task.CompletedTask;

    public NodeServer? Server => server;

    /// <summary>The addresses of the members that this node can use while it has no server.</summary>
    public IReadOnlyList<string> LinkedMembers => link.Addresses;

    public ulong ClusterId => identity.Record.Cluster;

    /// <summary>Why the cluster cannot count on this node's member yet; null: it can, or the node has none. A rolling
    /// update that waits for this never stops a voter while the previous one is still missing from the quorum.
    /// </summary>
    public string? MemberLag => server is not null && memberLoop is { } rounds ? rounds.Conflict ?? rounds.Lag
        : identity.Card is { Phase: NodePhase.Starting, NeverMember: false } ? MemberLoop.CatchesUp
        : null;

    public void Start() => Running = RunAsync();

    /// <summary>Answers a greeting, or for null somebody who only looks.</summary>
    public NodeAnswer Answer(NodeCard? caller)
    {
        if (caller is not null)
            greeter.Note(caller);
        var open = server;
        var isRemoved = caller is not null && open?.Store.Members.WasRemoved(caller.Id) == true;
        return new NodeAnswer(identity.Card, open?.Members ?? link.Current?.Members ?? [], isRemoved);
    }

    /// <summary>Tells the other nodes that this one is about to stop. The earlier they know, the better they can tell
    /// one stop of all nodes from several single ones.</summary>
    public void AnnounceStop() => identity.AnnounceStop();

    /// <summary>Ends the node once the others have a quorum without it; if it <paramref name="leaves"/>, after they
    /// have removed it.</summary>
    public async Task StopAsync(bool leaves)
    {
        AnnounceStop();
        // After its removal, the server could not revoke its lease, and would remain the controller until its expiry.
        if (leaves && Channel.IsLocal && server is { } serving)
            await serving.Coordination.StopAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var began = world.Time.GetTimestamp();
        if (leaves && server is not null)
        {
            isLeaving = true;
            while (server?.Members.Any(member => member.Id != identity.Card.Id) == true
                && leases?.IsReleased != true && world.Time.GetElapsedTime(began) < leaveWithin)
                await Task.Delay(lookEvery, world.Time);
            if (server is not null && leases is null)
                world.Logger.Stays(config.Name);
        }

        while (!leaves && server?.Members.Count > 1 && memberLoop is { MayStop: false })
        {
            if (world.Time.GetElapsedTime(began) >= leaveWithin)
            {
                world.Logger.KeepsVote(config.Name);
                break;
            }

            await Task.Delay(lookEvery, world.Time);
        }

        if (!leaves)
            WarnOfSingleVoter();
        var isLast = server?.Members.Count == 1 && greeter.Memberless.Find(card => card.Via is not null).Count == 0;
        var lease = identity.Record.Lease;
        await stopping.CancelSafelyAsync();
        await Running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (isLast && leases is not null && lease is not null)
            await leases.ReleaseAsync(lease);
    }

    /// <summary>Without a disk, a restart needs no voter. Nodes without settings share one disk.</summary>
    private void WarnOfSingleVoter()
    {
        var voters = server?.Members.Where(member => member.IsVoter).ToList();
        if (config is { Database: null, Home: null } && voters is [var only] && only.Id != identity.Card.Id)
            world.Logger.LeavesOneVoter(config.Name, only.Name);
    }

    private async Task RunAsync()
    {
        var discovering = peers.RunAsync(stopping.Token);
        Task[] loops = leases is null
            ? [LiveAsync(null, stopping.Token)]
            : [FollowLeaseAsync(leases), leases.RunAsync(stopping.Token)];
        try
        {
            await await Task.WhenAny(loops);
        }
        finally
        {
            await stopping.CancelSafelyAsync();
            await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await link.StopAsync();
            await discovering.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task FollowLeaseAsync(LeaseLoop lease)
    {
        while (!isLeaving)
        {
            var cluster = await lease.GetClusterAsync(stopping.Token);
            identity.Renew(cluster.Id, bootstraps: cluster.FirstRevision is not null);
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token, cluster.Superseded);
            try
            {
                await LiveAsync(cluster, ended.Token);
            }
            catch (OperationCanceledException) when (!stopping.IsCancellationRequested && ended.IsCancellationRequested)
            {
                await link.StopAsync();
                if (world.HoldsMember)
                    world.DiscardMember();
            }
        }
    }

    /// <summary>The node's life in one cluster. Returns when it has left.</summary>
    private async Task LiveAsync(LeasedCluster? cluster, CancellationToken cancellationToken)
    {
        while (!isLeaving)
        {
            var store = await FindStoreAsync(cancellationToken) with { FirstRevision = cluster?.FirstRevision };
            identity.Enter(NodePhase.Starting);
            var opened = await world.OpenAsync(store, cancellationToken);
            await BeMemberAsync(opened, cluster, store.InitialCluster.Count > 0, cancellationToken);
            world.DiscardMember();
            identity.Renew();
            // Its routing table, and whatever the application has derived, are of the other history too.
            if (Ready.IsCompleted && opened.Store.Failed.IsCompleted)
            {
                throw new ShardServerException(
                    ServerProblem.Disk,
                    "the other nodes went back to older data while this one ran. Its data is set aside in"
                    + $" {world.Disk?.Place}: start it again, and it joins as a new member.");
            }
        }
    }

    private async Task<EmbeddedStoreOptions> FindStoreAsync(CancellationToken cancellationToken)
    {
        var url = NodeAddress.UrlOf(config.Address);
        var store = new EmbeddedStoreOptions
        {
            LogsRemoval = false,
            Name = config.Name,
            DataDirectory = config.DataDirectory,
            Peers = new PeerOptions { ListenUrls = [new Uri(url)], Door = Door },
            AdvertisePeerUrls = [url],
            ElectionTimeout = config.ElectionTimeout,
            HeartbeatInterval = config.ElectionTimeout / 10,
            MaxLearners = Autopilot.MaxMembers,
            LearnerServesProcess = true,
            AppliesOnThreadPool = true,
            ExpiresLeasesOffPool = true,
            SnapshotsAtStop = true,
            HidesWrites = true,
            // Compaction by size alone would let a quiet cluster's memory grow for days.
            RetainedTime = TimeSpan.FromMinutes(1),
            // The first start fills a segment, and every later start reads one.
            Wal = new() { SegmentSize = 16_000_000 },
            // A node knows the new leader at once, and the old one's shards wait for the end of its lease.
            ExtendsLeases = false,
        };
        // Without a disk, the store holds no values, and may have to fit a container's 64 MB of shared memory.
        if (config.Database is not null)
            store = store with { Wal = new() { SegmentSize = 4_000_000 }, SnapshotBytes = 8_000_000 };
        if (world.HoldsMember)
            return store;
        var search = new ClusterSearch(config, identity, peers, greeter, link, world);
        return await search.RunAsync(cancellationToken) is { } joined
            ? store with { Join = joined }
            : store with { InitialCluster = [new(config.Name, [url])], ClusterToken = $"{identity.Record.Disk:x}" };
    }

    /// <summary>Returns when the node must join again.</summary>
    private async Task BeMemberAsync(
        NodeServer opened, LeasedCluster? cluster, bool hasFounded, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var rounds = new MemberLoop(config, opened, identity, peers, greeter, world);
        var serving = Task.CompletedTask;
        try
        {
            identity.Keep(identity.Record with { Cluster = opened.Store.ClusterId, Member = opened.Store.MemberId });
            await rounds.CheckMoveAsync(ended.Token);
            (memberLoop, server) = (rounds, opened);
            serving = ServeAsync(opened, cluster, hasFounded, ended.Token);
            await rounds.RunAsync(Door, Channel, () => isLeaving, ended.Token);
            identity.Keep(identity.Record with { Known = [.. opened.Members.Select(member => member.Address)] });
        }
        finally
        {
            identity.Enter(NodePhase.Starting);
            identity.ShowServes(false);
            await ended.CancelSafelyAsync();
            await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            server = null;
            Channel.LeadTo(null);
            world.Serve(NodeServices.Absent());
            await rounds.ResignAsync();
            await opened.CloseAsync();
        }
    }

    private async Task ServeAsync(
        NodeServer opened, LeasedCluster? cluster, bool hasFounded, CancellationToken cancellationToken)
    {
        if (opened.Members.Count > 1)
        {
            world.Logger.WaitsForMembers(
                config.Name,
                opened.Members.Select(member => member.Name),
                opened.Members.Where(member => member.IsVoter).Select(member => member.Name));
        }
        await opened.Store.Ready.WaitAsync(cancellationToken);
        // A new cluster of several acknowledges nothing that is on its founder's disk alone.
        while (opened.Members.Where(member => member.IsVoter).ToList() is [var only]
            && (only.Id != opened.Store.MemberId || (hasFounded && ExpectsMoreMembers())))
            await Task.Delay(lookEvery, world.Time, cancellationToken);
        while (cluster is not null && !await TryInheritAsync(opened, cluster, cancellationToken))
            await Task.Delay(lookEvery, world.Time, cancellationToken);
        if (config.Database is { } database)
        {
            var saved = new SavedSettings(database, config.Service, opened.Coordination.Mirror, world.Time);
            opened.Coordination.AdminServices.WaitUntilSaved = saved.WaitAsync;
        }

        await opened.Coordination.StartAsync(cancellationToken);
        foreach (var (name, wanted) in config.Namespaces)
            await NodeServices.EnsureAsync(opened.Coordination, name, wanted, world.Logger, cancellationToken);
        var services = NodeServices.Of(opened.Coordination, world.Logger);
        Channel.LeadTo(services);
        world.Serve(services);
        // A memberless node has used another server while its new member caught up. Its session moves here.
        await link.StopAsync();
        ready.TrySetResult();
        await world.WaitForAdmissionAsync(cancellationToken);
        world.Logger.Ready(config.Name, config.Address, opened.Store.ClusterId, world.Disk!.Place);
    }

    private async Task<bool> TryInheritAsync(
        NodeServer opened, LeasedCluster cluster, CancellationToken cancellationToken)
    {
        try
        {
            var backup = config.Database!.Table.CrashBackupOf(config.Service);
            await opened.Coordination.AdminServices.Crashes.InheritAsync(backup, cancellationToken);
            await ClusterSettings.InheritAsync(
                opened.Coordination.AdminServices.Store, cluster.Id, cluster.Settings,
                config.Namespaces.ToDictionary(), cancellationToken);
            return true;
        }
        catch (EtcdException)
        {
            return false;
        }
    }

    /// <summary>Without a disk, the loss of the only member loses nothing.</summary>
    private bool ExpectsMoreMembers() => leases is null
        && peers.Listed.Except(greeter.Memberless.Find(card => card.NeverMember)).Count() > 1;
}
