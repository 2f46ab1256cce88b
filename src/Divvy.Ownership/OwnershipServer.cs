using Divvy.Client.Etcd;
using Divvy.Coordination.Mirror;
using Divvy.Coordination.Steps;
using Divvy.Coordination.Telemetry;
using Divvy.Ownership.Containment;
using Divvy.Ownership.Control;
using Divvy.Ownership.Databases;
using Divvy.Ownership.Events;
using Divvy.Ownership.Health;
using Divvy.Ownership.Listing;
using Divvy.Ownership.Loads;
using Divvy.Ownership.Mirror;
using Divvy.Ownership.Peers;
using Divvy.Ownership.Routing;
using Divvy.Ownership.Sessions;
using Divvy.Ownership.Shapes;
using Divvy.Ownership.Streams;
using Divvy.Ownership.Telemetry;
using Divvy.Ownership.Transfers;
using Divvy.Ownership.Values;
using Divvy.Rpc;
using Microsoft.Extensions.Logging;

namespace Divvy.Ownership;

/// <summary>The part of a server that decides ownership. It carries sessions and routing streams, fences the writes of
/// values, and is a candidate for controller of every namespace.</summary>
/// <remarks>Servers decide only by what is in the store. Any of them can carry any session, so losing one moves no
/// shard. The admin API and the history use this class, and it knows neither.</remarks>
internal sealed class OwnershipServer : IDisposable
{
    // Operators filter their logs by these categories, so they do not follow the namespaces of the types.
    private const string SessionsCategory = "Divvy.Coordination.Sessions.SessionService";
    private const string ControllerCategory = "Divvy.Coordination.Control.NamespaceController";

    private readonly OwnershipContext context;
    private readonly StepQueue steps;
    private readonly StreamLimit streams;
    private readonly SessionService sessionService;
    private readonly RedistributionTracker redistributions;
    private readonly LoadPublisher loadPublisher;
    private readonly ProbeRegistry probes;
    private readonly ProgressRegistry progress;
    private readonly PeerKeyLoop peerKeys;
    private readonly OlderPeerRegistry olderPeers = new();
    private readonly ListingService listing;
    private readonly ValueService values;
    private readonly ValueWriter writer;
    private readonly DatabaseService databases;
    private readonly ShapeService shapes;
    private readonly CrashService crashService;
    private ClusterFacts observed = ClusterFacts.None;

    public OwnershipServer(OwnershipContext context)
    {
        this.context = context;
        var options = context.Options;
        var store = context.Store;
        var layout = context.Layout;
        var mirror = context.Mirror;
        var time = context.Time;
        // Far more than for values: a mirror that falls behind the compaction must read every record again.
        var planHistory = new HistoryTrimmer(context.UncountedStore, 16 * options.CompactAfterBytes);
        Committer = CreateCommitter(planHistory);
        steps = new StepQueue(Committer);
        streams = CreateStreamLimit();
        redistributions = new RedistributionTracker(time, Metrics);
        Health = new HealthWatch(time, Metrics, context.Logger);
        Lease = new ServerLease(store, options.ControllerTtl, time, context.Logger);
        var sender = new StreamSender(options.SendTimeout, time);
        var lookup = new NamespaceLookup(store, layout, mirror);
        peerKeys = new PeerKeyLoop(store, layout, mirror, options.RandomBytes, time);
        Routers = new RoutingPublisher(store, mirror, lookup, sender, streams, options, time)
        {
            PeerKeys = peerKeys,
            OlderPeers = olderPeers,
        };
        var loads = new LoadRegistry(time)
        {
            OwnerOf = (space, shard) =>
                mirror.Current.Get(space).Shards.TryGetValue(shard, out var version) ? version.Record.Owner : null,
        };
        loadPublisher = new LoadPublisher(store, layout, loads, Lease, options.ServerId, time);
        probes = new ProbeRegistry(mirror, time);
        progress = new ProgressRegistry(time);
        Crashes = new CrashStore(store, layout, mirror);
        crashService = new CrashService(Crashes, mirror, time, context.Logger);
        var sessionServices = SessionServicesOf(lookup, sender, loads);
        sessionService = new SessionService(sessionServices, Sessions, streams, options);
        var planStore = new HistoryCountingClient(context.UncountedStore, planHistory);
        Controllers = new ControllerHost(ControllerServicesOf(planStore, sessionServices.Departures));
        Namespaces = new NamespaceCreator(store, layout, mirror);
        Listed = new ListedShards(store, layout, mirror, lookup, Committer);
        listing = new ListingService(Listed, Namespaces.EnsureAsync, mirror, Metrics, options.ServerId);
        var tables = new TableSwitch(options, layout, context.History, time, context.Logger);
        values = new ValueService(store, layout, mirror, tables);
        writer = new ValueWriter(context.UncountedStore, layout, mirror, context.History, tables, options);
        databases = new DatabaseService(store, mirror, sessionServices.Registrar, options, time);
        shapes = new ShapeService(store, layout, sessionServices.Registrar);
        mirror.Attach(Observe);
    }

    public CoordinationMetrics Metrics { get; } = new();

    public SessionHub Sessions { get; } = new();

    public RoutingPublisher Routers { get; }

    public ControllerHost Controllers { get; }

    public StepCommitter Committer { get; }

    public CrashStore Crashes { get; }

    public HealthWatch Health { get; }

    public ListedShards Listed { get; }

    public NamespaceCreator Namespaces { get; }

    /// <summary>Dispose it after the loops have stopped, so that another server takes over at once.</summary>
    public ServerLease Lease { get; }

    /// <summary>Binds the services of instances, routers and listed shards.</summary>
    public void MapTo(RpcServices services)
    {
        var transfers = new TransferService(context.Store, context.Layout, context.Options);
        services.FindTable = values.FindTable;
        services.WriteTable = writer.TryWriteTableAsync;
        services
            .Duplex(ShardingMethods.Session, sessionService.HandleAsync)
            .ServerStream(ShardingMethods.WatchRouting, Routers.HandleAsync)
            .Unary(ShardingMethods.ReportProbes, probes.ReportAsync)
            .Unary(ValueMethods.Write, writer.WriteAsync)
            .Unary(ValueMethods.Release, values.ReleaseAsync)
            .Unary(ValueMethods.Read, values.ReadAsync)
            .Unary(ValueMethods.SyncDatabase, databases.SyncAsync)
            .Unary(ValueMethods.SyncShapes, shapes.SyncAsync)
            .Unary(ValueMethods.SyncCrashes, crashService.SyncAsync)
            .Unary(ValueMethods.PutTransfer, transfers.PutAsync)
            .Unary(ValueMethods.TakeTransfer, transfers.TakeAsync)
            .Unary(ShardingMethods.AddShards, listing.AddAsync)
            .Unary(ShardingMethods.ReadShards, listing.ReadAsync)
            .Unary(ShardingMethods.WriteShardState, listing.WriteAsync)
            .Unary(ShardingMethods.FinishShard, listing.FinishAsync)
            .Unary(ShardingMethods.ForgetShards, listing.ForgetAsync);
    }

    /// <summary>Starts the loops. It does not wait for the store, which may be down.</summary>
    public void Start(LoopSupervisor loops)
    {
        var store = context.Store;
        var mirror = context.Mirror;
        var time = context.Time;
        var restores = new RestoreLoop(store, context.Layout, mirror, context.Options.SessionTtl, time, context.Logger);
        var publisher = new ServerPublisher(store, context.Layout, Lease, context.Options.ServerId, time);
        loops.Start("mirror", mirror.RunAsync);
        loops.Start("step queue", steps.RunAsync);
        loops.Start("restores", restores.RunAsync);
        loops.Start("leaseless keys", new LeaselessKeyLoop(store, mirror, time, context.Logger).RunAsync);
        loops.Start("loads", loadPublisher.RunAsync);
        loops.Start("probes", stop => publisher.PublishAsync(probes, stop));
        loops.Start("progress", stop => publisher.PublishAsync(progress, stop));
        loops.Start("peer keys", peerKeys.RunAsync);
        loops.Start("older peers", stop => publisher.PublishAsync(olderPeers, stop));
        loops.Start("controllers", Controllers.RunAsync);
    }

    /// <summary>Closes every stream. The sessions continue on other servers.</summary>
    public Task CloseStreamsAsync() => streams.StopAsync();

    public void Dispose()
    {
        Metrics.Dispose();
        streams.Dispose();
    }

    private void Observe(MirrorUpdate update)
    {
        foreach (var change in update.Changes)
        {
            redistributions.Observe(change);
            Health.Observe(change);
        }
        if (CredentialIssuer.IsConcerned(observed, update))
        {
            Sessions.PeersChanged();
            Routers.PeersChanged();
        }
        observed = update.Snapshot.Cluster;
        Sessions.Observe(update);
        Routers.Observe(update);
        Controllers.Observe(update);
    }

    private StepCommitter CreateCommitter(HistoryTrimmer history)
    {
        var mirror = context.Mirror;
        return new StepCommitter(context.UncountedStore, context.Layout, context.Time, context.Options)
        {
            Committed = (space, done) => done.ToList().ForEach(step => Metrics.Step(space, step.Kind)),
            Conflicted = Metrics.Conflicts,
            OmitsActivations = space => EventHistory.WouldForget(mirror.Current.Get(space), context.Options.MaxEvents),
            History = history,
            Raise = step => mirror.Current.Cluster.Floor.Apply(step, mirror.Current.Revision),
        };
    }

    /// <summary>Roles and routes no longer change once the mirror has stopped. Instances and routers that kept their
    /// streams would take them for current ones, and report health (D9).</summary>
    private StreamLimit CreateStreamLimit()
    {
        var limit = new StreamLimit(context.Options.MaxStreams);
        context.Mirror.Stopped = () =>
            limit.StopAsync($"server {context.Options.ServerId} serves nothing, because {StoreMirror.WentBackCause}");
        return limit;
    }

    private SessionServices SessionServicesOf(NamespaceLookup lookup, StreamSender sender, LoadRegistry loads) => new()
    {
        Store = context.Store,
        Mirror = context.Mirror,
        Lookup = lookup,
        Registrar = new SessionRegistrar(context.Store, context.Layout, context.Options.ServerId),
        PeerKeys = peerKeys,
        OlderPeers = olderPeers,
        Steps = steps,
        Sender = sender,
        Loads = loads,
        Observer = context.Observer,
        Progress = progress,
        Crashes = Crashes,
        Departures = new Departures(),
        Redistributions = redistributions,
        Metrics = Metrics,
        Time = context.Time,
        Logger = context.Loggers.CreateLogger(SessionsCategory).Escaped(),
    };

    private ControllerServices ControllerServicesOf(IEtcdClient store, Departures departures) => new()
    {
        Options = context.Options,
        Store = store,
        Layout = context.Layout,
        Mirror = context.Mirror,
        Lease = Lease,
        Committer = Committer,
        Removal = new NamespaceRemoval(store, context.Layout, context.Logger),
        History = new EventHistory(store, context.Layout, context.Options.MaxEvents),
        Departures = departures,
        Health = Health,
        Metrics = Metrics,
        Time = context.Time,
        Logger = context.Loggers.CreateLogger(ControllerCategory).Escaped(),
    };
}
