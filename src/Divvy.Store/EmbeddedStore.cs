using Divvy.Consensus.Raft;
using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Divvy.Rpc.Threading;
using Divvy.Store.Auth;
using Divvy.Store.Disk;
using Divvy.Store.Front;
using Divvy.Store.Metrics;
using Divvy.Store.Node;
using Divvy.Store.Peers;
using Divvy.Store.Replication;
using Divvy.Store.Services;
using Divvy.Store.Services.Concurrency;
using Divvy.Store.Wal;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Store;

/// <summary>An etcd v3 server for this process and whoever reaches its port: one member of a cluster, or a cluster by
/// itself. With a data directory everything that was acknowledged survives; without one it is in memory and is lost
/// when the process exits. Thread-safe.
/// <para>It owns no port: <see cref="MapTo"/> binds its methods, and the same <see cref="RpcServices"/> may serve a
/// listener, an in-process channel, or both.</para>
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EmbeddedStore : IAsyncDisposable
{
    /// <summary>The version of etcd that the store reports while a member runs an earlier release of Divvy.</summary>
    public const string Version = ApiVersion.Earlier;

    private readonly EmbeddedStoreOptions options;
    private readonly StoreIdentity identity;
    private readonly StoreNode node;
    private readonly MemberGate gate;
    private readonly PasswordHasher hasher;
    private readonly TimeProvider timeProvider;
    // Not disposed: it holds no resource once cancelled, and a call may come after the end and ask for its token.
    private readonly CancellationTokenSource stopping = new();
    private readonly StorePolling polling;
    private readonly TimerThread? raftTimers;
    private int disposed;

    /// <summary>Makes an empty store in memory, at revision 1, and starts its polling.</summary>
    /// <param name="options">Its settings.</param>
    /// <param name="timeProvider">The clock of leases and progress; the system's by default.</param>
    /// <exception cref="ArgumentException">A setting is invalid, or names a data directory: see
    /// <see cref="Open"/>.</exception>
    public EmbeddedStore(EmbeddedStoreOptions options, TimeProvider? timeProvider = null)
        : this(
            Checked(options),
            VolatileMember.Start(options, options.Identity),
            timeProvider,
            null,
            null,
            null)
    {
    }

    private EmbeddedStore(
        EmbeddedStoreOptions options,
        MemberStart start,
        TimeProvider? timeProvider,
        ILoggerFactory? loggers,
        PeerWatch? peers,
        TimerThread? raftTimers)
    {
        this.options = options;
        this.raftTimers = raftTimers;
        identity = start.Identity;
        hasher = new PasswordHasher(options.PasswordIterations);
        this.timeProvider = timeProvider ??= TimeProvider.System;
        node = new StoreNode(start, options, timeProvider, LoggerOf(loggers));
        if (peers is not null)
            peers.Node = node;
        gate = new MemberGate(node, options.ElectionTimeout);
        node.Start();
        polling = new StorePolling(node, gate, LoggerOf(loggers));
        if (options.PollInBackground)
            polling.Start(options, timeProvider, raftTimers);
    }

    /// <summary>Opens the store that a data directory holds, or makes a new one there.</summary>
    /// <param name="options">Its settings, <see cref="EmbeddedStoreOptions.DataDirectory"/> among them.</param>
    /// <param name="timeProvider">The clock of leases, elections and progress; the system's by default.</param>
    /// <param name="loggers">The logger factory. Default: no logging.</param>
    /// <exception cref="ArgumentException">A setting is invalid.</exception>
    /// <exception cref="DiskException">The directory cannot be used, or another process uses it.</exception>
    /// <exception cref="IOException">What the directory holds is damaged; the message names the file and the
    /// offset.</exception>
    public static EmbeddedStore Open(
        EmbeddedStoreOptions options, TimeProvider? timeProvider = null, ILoggerFactory? loggers = null)
    {
        options.Validate();
        if (options.DataDirectory is not { } folder)
            return new EmbeddedStore(options, timeProvider);
        var disks = MemberDisks.Open(folder, options.HidesWrites);
        var watch = new PeerWatch(options.Metrics, LoggerOf(loggers)) { LogsRemoval = options.LogsRemoval };
        var timers = timeProvider is null || timeProvider == TimeProvider.System ? new TimerThread("divvy raft") : null;
        Func<TimeSpan> grace = timers is null ? static () => TimeSpan.Zero : MachineLoad.ExpectedPause;
        var environment = new MemberEnvironment
        {
            Timers = timers,
            Grace = grace,
            Disks = disks,
            Transport = TransportOf,
            Clock = timeProvider ?? TimeProvider.System,
            Loops = options.AppliesOnThreadPool ? PooledApplying.Instance : DedicatedThreads.Instance,
            Loggers = loggers,
        };
        return OpenIn(options, environment, watch);

        IPeerTransport? TransportOf(StoreIdentity identity) => options.Peers is null
            ? null
            : new PeerTransport(
                PeersOf(options, options.Peers, identity, disks, watch) with { Timers = timers, Grace = grace },
                loggers?.CreateLogger<PeerTransport>().Escaped(),
                timeProvider,
                watch);
    }

    /// <summary>Opens a durable member in surroundings of the caller's choice. The options' data folder is only a name
    /// then.</summary>
    internal static EmbeddedStore OpenIn(
        EmbeddedStoreOptions options, MemberEnvironment environment, PeerWatch? watch = null)
    {
        try
        {
            options.Validate();
            var start = DurableMember.Start(options, environment);
            watch?.IsNewlyRestored = start.IsNewlyRestored;
            watch?.CommittedAfterRestore = start.CommittedAfterRestore;
            return new EmbeddedStore(options, start, environment.Clock, environment.Loggers, watch, environment.Timers);
        }
        catch
        {
            environment.Timers?.Dispose();
            environment.Disks.Dispose();
            throw;
        }
    }

    /// <summary>Whether a directory holds a member already: then it knows its cluster, and options that describe a new
    /// one, or one to join, are not looked at. Takes nothing and changes nothing.</summary>
    public static bool HoldsMember(string dataDirectory)
    {
        var wal = Path.Combine(dataDirectory, "member", "wal");
        return PhysicalDisk.FilesIn(wal).Any(path => WalSegment.Parse(Path.GetFileName(path)) is not null);
    }

    public ulong ClusterId => identity.ClusterId;

    public ulong MemberId => identity.MemberId;

    /// <summary>Whether etcd's own users are asked for, as far as this member has applied.</summary>
    public bool HasAuth => node.State.ReadAuth(static (auth, _) => auth.IsEnabled);

    /// <summary>The members of its cluster, for a process that looks after them.</summary>
    public StoreMembers Members => new(node);

    /// <inheritdoc cref="SnapshotUpkeep.BackupAge"/>
    internal TimeSpan? BackupAge => node.Snapshots.BackupAge;

    /// <summary>What counts against the quota: all records, superseded ones included.</summary>
    public long EstimatedBytes
    {
        get
        {
            lock (node.State.Gate)
                return node.State.Machine.Mvcc.EstimatedBytes;
        }
    }

    /// <summary>What it counts as it works.</summary>
    public StoreMetrics Metrics => options.Metrics;

    /// <summary>Completes with the cause when the store cannot continue: its disk failed, or its cluster rejects it
    /// (<see cref="MemberRejectedException"/>). All requests fail from then on.</summary>
    public Task<Exception> Failed => node.Failed;

    /// <summary>Describes an unresponsive disk for health checks. Null if the disk responds.</summary>
    public string? DiskProblem => node.DiskProblem;

    /// <summary>Its disk does not respond and the cluster goes on without it, so it rejects requests for now.</summary>
    public bool IsLeftBehind => node.IsLeftBehind;

    /// <summary>Completes once the store has heard from its cluster and has caught up with it.</summary>
    public Task Ready => node.CaughtUp;

    /// <summary>Binds the store's methods. Those of etcd that it does not have stay unbound and return Unimplemented.
    /// </summary>
    public void MapTo(RpcServices services)
    {
        var headers = new HeaderFactory(identity, node);
        var callers = new CallerResolver(node, node.Tokens, options.TrustClientCertificates)
        {
            Signed = options.SignedTokens,
            Clock = timeProvider,
        };
        var gated = new GatedServices(services, gate) { AdmitsWatchesDuringElections = true };
        MapData(gated, callers, headers);
        new ClusterService(node, callers, headers, timeProvider).MapTo(gated);
        new AuthService(node, callers, hasher, headers.Now).MapTo(gated);
        new MaintenanceService(node, callers, headers).MapTo(gated);
        new HealthService(stopping.Token).MapTo(gated);
        // Locks and elections are clients of the store: what they call is not what clients called.
        var data = new RpcServices();
        MapData(new GatedServices(data, gate), callers, headers);
        var channel = new InProcessChannel(data, timeProvider);
        new LockService(channel, timeProvider).MapTo(gated);
        new ElectionService(channel, timeProvider).MapTo(gated);
    }

    /// <summary>Binds the methods for the process that the store is part of: whoever reaches them may do everything,
    /// authentication or not, so they belong on an in-process channel and never on a listener. The process could read
    /// and change the store's memory anyway; a password of its own would only be one more to lose.</summary>
    public void MapInternalTo(RpcServices services)
    {
        var headers = new HeaderFactory(identity, node);
        var callers = new CallerResolver(node, node.Tokens, trustsCertificates: false) { IsInternal = true };
        var gated = new GatedServices(services, gate, options.LearnerServesProcess);
        MapData(gated, callers, headers);
        new ClusterService(node, callers, headers, timeProvider).MapTo(gated);
        new MaintenanceService(node, callers, headers).MapTo(gated);
    }

    /// <summary>Creates the HTTP endpoints and enables call metrics for all bound methods.</summary>
    /// <param name="services">The methods, to which <see cref="MapTo"/> was given.</param>
    /// <param name="channel">A way to them inside this process.</param>
    public EtcdFront CreateFront(RpcServices services, IRpcChannel channel) =>
        new(services, channel, new NodeProbe(node, options), Metrics, options, timeProvider);

    /// <summary>Expires leases and advances watches. Only needed without
    /// <see cref="EmbeddedStoreOptions.PollInBackground"/>; the time is the provider's.</summary>
    public void Poll() => polling.PollAll();

    /// <inheritdoc cref="LeaderDesk.RenewBlocking"/>
    internal TimeSpan? RenewBlocking(long lease, TimeSpan timeout) => node.Leases.RenewBlocking(lease, timeout);

    /// <summary>Raft's numbers now.</summary>
    internal RaftView RaftView => node.RaftView;

    /// <summary>What is left of a lease; null: this member does not lead, or knows none of this id.</summary>
    internal TimeSpan? LeftOf(long lease) => node.Leases.LeftOf(lease);

    /// <summary>See <see cref="DirectWriter.TryAsync"/>.</summary>
    internal Func<Rpc.Etcd.TxnRequest, Task<long?>> CreateWriter() => CreateDirectWriter().TryAsync;

    internal IValueTables CreateValueTables() => new MemberValueTables(node, CreateDirectWriter());

    /// <summary>The store's numbers now.</summary>
    public StoreSnapshot Snapshot() => node.Snapshot();

    /// <summary>Closes open streams with Unavailable and stops polling. Calls in progress complete.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref disposed, 1) != 0)
            return;
        await stopping.CancelAsync().ConfigureAwait(false);
        await polling.DisposeAsync().ConfigureAwait(false);
        raftTimers?.Dispose();
        await node.DisposeAsync().ConfigureAwait(false);
        hasher.Dispose();
    }

    private static ILogger LoggerOf(ILoggerFactory? loggers) =>
        (ILogger?)loggers?.CreateLogger<EmbeddedStore>().Escaped() ?? NullLogger.Instance;

    private static PeerTransportOptions PeersOf(
        EmbeddedStoreOptions options,
        PeerOptions peers,
        StoreIdentity identity,
        MemberDisks disks,
        PeerWatch watch)
    {
        return new PeerTransportOptions
        {
            Self = new NodeId(identity.MemberId),
            ClusterId = identity.ClusterId,
            Name = options.Name,
            ListenUrls = peers.ListenUrls,
            AdvertiseUrls = [.. options.AdvertisePeerUrls.Select(url => new Uri(url))],
            Tls = peers.Tls,
            Door = peers.Door,
            // Not by this member's own limit: it has to take what any other has let into the log.
            Limits = new PeerLimits { FrameBytes = 4 * MemberOptions.LargestRequestBytes },
            SnapshotFolder = disks.Snapshots!.Disk.Place,
            Information = watch.Information,
            MayConnect = (hello, cancellation) => watch.MayConnect(hello, peers.Tls, cancellation),
            WasRemoved = member => watch.Node?.WasRemoved(member),
            RenewForGuest = peers.Door is null
                ? null
                : lease => watch.Node?.Leases.RenewBlocking(lease, 2 * options.ElectionTimeout),
        };
    }

    private static EmbeddedStoreOptions Checked(EmbeddedStoreOptions options)
    {
        options.Validate();
        return options.DataDirectory is null
            ? options
            : throw new ArgumentException("Use Open for a store with a data directory", nameof(options));
    }

    private DirectWriter CreateDirectWriter() => new(
        node, options.ClientLimits.ForOwnProcess(), options.RequestTimeout, options.LearnerServesProcess, timeProvider);

    private void MapData(GatedServices services, CallerResolver callers, HeaderFactory headers)
    {
        var limits = callers.IsInternal ? options.ClientLimits.ForOwnProcess() : options.ClientLimits;
        new KvService(node, callers, headers, limits).MapTo(services);
        new WatchService(node.Watches, callers, headers, options, timeProvider, stopping.Token).MapTo(services);
        var mayExtend = callers.IsInternal || options.ExtendsLeasesOfAllClients;
        new LeaseService(node, callers, headers, limits, stopping.Token) { MayExtend = mayExtend }.MapTo(services);
    }
}
