using System.Collections.Immutable;
using Divvy.Consensus;
using Divvy.Consensus.Auth;
using Divvy.Consensus.Mvcc.Leases;
using Divvy.Consensus.Raft;
using Divvy.Consensus.State;
using Divvy.Store.Auth;
using Divvy.Store.Metrics;
using Divvy.Store.Peers;
using Divvy.Store.Replication;
using Microsoft.Extensions.Logging;

namespace Divvy.Store.Node;

/// <summary>
/// One member: parts with a job each around one <see cref="GuardedState"/>, and who is asked for what.
/// <para>Services read the state, propose changes to it here, and find the rest at its part. What the log holds comes
/// back from the <see cref="Replica"/> and goes to the <see cref="StateWriter"/>; what other members ask goes to the
/// <see cref="LeaderDesk"/>.</para>
/// </summary>
internal sealed class StoreNode : IAuthNode, IMemberState, IReplicatedState, IAsyncDisposable
{
    private readonly MemberOptions options;
    private readonly MemberDisks disks;
    private readonly IPeerTransport? transport;
    private readonly Replica replica;
    private readonly StateWriter writer;
    private readonly LeaseKeeper leaseKeeper;
    private readonly LeaseDuty leaseDuty;
    private readonly LeaderDesk leader;
    private readonly Arrival arrival;
    private readonly RetentionDuty retention;
    private readonly OverloadWatch overload;

    public StoreNode(MemberStart start, MemberOptions options, TimeProvider timeProvider, ILogger logger)
    {
        (this.options, disks, transport, Identity) = (options, start.Disks, start.Transport, start.Identity);
        options.Metrics.Peers.Identify(start.Identity.MemberId);
        if (start.Repair is { } repair)
            logger.LogRepaired(repair);
        var id = start.Options.Id;
        State = new GuardedState(start.State);
        Tokens = new TokenBook(timeProvider, options.TokenTtl);
        replica = new Replica(start.Options, start.Raft, start.Log, this, start.Transport, timeProvider);
        leaseKeeper = new LeaseKeeper(State, replica, options);
        Watches = new WatchSessions(State, replica);
        writer = new StateWriter(id, State, Tokens, leaseKeeper, Watches, replica);
        Records = new RecordWalks(State, replica, options.Metrics);
        Snapshots = new SnapshotUpkeep(disks.Snapshots, Identity.ClusterId, State, replica, options, logger);
        retention = new RetentionDuty(State, replica, options);
        arrival = new Arrival(id, State, replica, options, timeProvider);
        leaseDuty = new LeaseDuty(State, leaseKeeper, replica, options);
        var memberDuty = new MemberDuty(State, replica, options.Metrics.Raft, options.MaxLearners);
        leader = new LeaderDesk(replica, leaseDuty, memberDuty, options.RequestTimeout, timeProvider);
        var leaseIds = new LeaseIds(id.Value, start.Options.Salt);
        Leases = new LeaseRequests(State, leaseKeeper, leaseIds, replica, leader);
        Members = new MemberRequests(State, replica, leader, options.RequestTimeout, timeProvider);
        DiskReports = new DiskReports(id, State, replica, logger);
        Guests = new GuestRequests(replica);
        Version = new ClusterVersion(id, State, replica, options.OffersValueTables, timeProvider);
        overload = new OverloadWatch(replica, Version, logger);
    }

    public StoreIdentity Identity { get; }

    public GuardedState State { get; }

    /// <summary>The tokens that the log gave out.</summary>
    public TokenBook Tokens { get; }

    public WatchSessions Watches { get; }

    public LeaseRequests Leases { get; }

    public MemberRequests Members { get; }

    public RecordWalks Records { get; }

    public SnapshotUpkeep Snapshots { get; }

    public DiskReports DiskReports { get; }

    public GuestRequests Guests { get; }

    public ClusterVersion Version { get; }

    public long QuotaBytes => options.QuotaBytes;

    public bool HasRoom
    {
        get
        {
            lock (State.Gate)
                return State.Machine.Mvcc.EstimatedBytes <= options.QuotaBytes;
        }
    }

    public StoreMetrics Metrics => options.Metrics;

    /// <summary>See <see cref="Replica.DiskProblem"/>.</summary>
    public string? DiskProblem => replica.DiskProblem;

    /// <summary>See <see cref="Replica.IsLeftBehind"/>.</summary>
    public bool IsLeftBehind => replica.IsLeftBehind;

    /// <summary>Ends with the reason when the member cannot go on.</summary>
    public Task<Exception> Failed => replica.Failed;

    /// <summary>See <see cref="Arrival.CaughtUp"/>.</summary>
    public Task CaughtUp => arrival.CaughtUp;

    public TimeSpan Now => replica.Now;

    public bool IsLearner => writer.IsLearner;

    public bool HasLeader => replica.Leadership.HasLeader && !replica.IsLeftBehind;

    public LeadershipView Leadership => replica.Leadership;

    public RaftView RaftView => replica.View;

    /// <summary>What the member needs of its disk. In memory, an estimate of what its records take.</summary>
    public long AllocatedBytes => Snapshots.AllocatedBytes ?? Snapshot().Data.Bytes;

    long IAuthNode.AuthRevision => State.AuthRevision;

    long IAuthNode.AppliedIndex => State.AppliedIndex;

    public void Start()
    {
        replica.Start(State.Addresses);
        arrival.Begin();
    }

    /// <summary>Proposes a command and waits until it was applied. The answer is an <see cref="AuthResult"/> when the
    /// caller may not give it.</summary>
    public ValueTask<StoreResult> ProposeAsync(
        StoreCommand command, Caller? caller, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return replica.ProposeAsync(command, caller);
    }

    /// <summary>Completes once this member has applied everything that was acknowledged before the call.</summary>
    public ValueTask ReadBarrierAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return replica.ReadBarrierAsync();
    }

    /// <summary>See <see cref="Arrival.WhenCaughtUpAsync"/>.</summary>
    public ValueTask WhenCaughtUpAsync(CancellationToken cancellationToken) =>
        arrival.WhenCaughtUpAsync(cancellationToken);

    /// <summary>Raises the alarm when what is kept, superseded records included, outgrew the quota: from then on every
    /// member refuses what needs room, until an operator has made some and ended the alarm.
    /// <exception cref="Rpc.RpcException">ResourceExhausted: there is no room.</exception></summary>
    public async ValueTask CheckRoomAsync()
    {
        if (HasRoom)
            return;
        var alarm = new Alarm(new NodeId(Identity.MemberId), AlarmKind.NoSpace);
        await replica.ProposeAsync(new AlarmCommand(alarm, Raise: true), Caller.Internal).ConfigureAwait(false);
        throw ReplicaErrors.NoSpace();
    }

    /// <summary>Ends a compaction that is under way, writes a snapshot and lets go of the log before it.</summary>
    public async Task DefragmentAsync()
    {
        await Records.CompactedAsync(CancellationToken.None).ConfigureAwait(false);
        await Snapshots.DefragmentAsync().ConfigureAwait(false);
    }

    /// <summary>Sends heartbeats and starts elections when they are due. It does not wait for the state.</summary>
    public void Tick() => replica.Poll();

    /// <summary>Asks the next voter that has caught up to lead, if this member does. Repeated by each leader, this
    /// reaches every voter.</summary>
    public void PassLeadershipOn()
    {
        var view = replica.View;
        var next = view.Membership.Voters
            .Where(voter => voter.Value != Identity.MemberId && replica.MatchOf(voter) >= view.CommittedIndex)
            .OrderBy(voter => unchecked(voter.Value - Identity.MemberId)).FirstOrDefault();
        if (!next.IsNone)
            replica.TransferLeadership(next);
    }

    /// <summary>Does the rest of what time asks for: ends leases, sends progress, lets watchers catch up.</summary>
    public void Poll()
    {
        var extendsLeases = overload.ExtendsLeases;
        leaseDuty.Poll(extendsLeases);
        overload.Report(extendsLeases);
        DiskReports.Poll();
        Version.Poll();
        Watches.Poll();
        retention.Poll();
        Records.CompactWhenDue();
        Snapshots.WriteWhenDue();
    }

    public StoreSnapshot Snapshot()
    {
        lock (State.Gate)
        {
            var (mvcc, watches) = (State.Machine.Mvcc, State.Machine.Watches);
            return new StoreSnapshot(
                mvcc.Revision,
                mvcc.CompactedRevision,
                (long)State.Machine.Applied.Index.Value,
                mvcc.Statistics(),
                watches.StreamCount,
                watches.WatcherCount,
                watches.UnsyncedCount,
                watches.PendingEvents,
                leaseKeeper.Granted,
                leaseKeeper.Renewed,
                leaseKeeper.Revoked,
                leaseKeeper.Expired);
        }
    }

    /// <summary>A connection to another member broke.</summary>
    public void Disconnected(NodeId peer) => ((IPeerReceiver)replica).Unreachable(peer);

    /// <summary>Stops the member for good, such as when its cluster does not accept it.</summary>
    public void Fail(Exception reason) => replica.Fail(reason);

    /// <summary>Takes over what the transport has counted for those who are members.</summary>
    public void ReadPeers(PeerMetrics metrics)
    {
        if (transport is not PeerTransport peers)
            return;
        foreach (var (peer, counters) in peers.Counters)
            metrics.Read(peer.Value, counters);
        metrics.KeepOnly(State.Members().Members.Select(member => member.Id.Value).ToHashSet());
    }

    /// <summary>True is for ever.</summary>
    public bool WasRemoved(NodeId member)
    {
        lock (State.Gate)
            return State.Machine.Members.WasRemoved(member);
    }

    /// <summary>What a process that wants to join is told.</summary>
    public ClusterInformation Information()
    {
        var (members, membership) = State.Members();
        return new ClusterInformation(
            Identity.ClusterId,
            new NodeId(Identity.MemberId),
            members.ConvertAll(member => new MemberInformation(
                member.Id,
                member.Name,
                [.. member.PeerUrls.Select(url => new Uri(url))],
                [.. member.ClientUrls.Select(url => new Uri(url))],
                membership.IsLearner(member.Id))));
    }

    public async ValueTask DisposeAsync()
    {
        await Snapshots.StopAsync().ConfigureAwait(false);
        await replica.DisposeAsync().ConfigureAwait(false);
        await leaseDuty.Expiring.EndAsync().ConfigureAwait(false);
        await Watches.Syncing.EndAsync().ConfigureAwait(false);
        await Snapshots.Regular.EndAsync().ConfigureAwait(false);
        await Records.Compacting.EndAsync().ConfigureAwait(false);
        await arrival.Joining.EndAsync().ConfigureAwait(false);
        arrival.GiveUp();
        disks.Dispose();
    }

    T IAuthNode.ReadAuth<T>(Func<AuthStore, Authorizer, T> read) => State.ReadAuth(read);

    void IReplicatedState.Apply(ImmutableArray<Entry> entries, AppliedBatch batch) => writer.Apply(entries, batch);

    void IReplicatedState.LeadershipChanged(LeadershipView leadership) => writer.LeadershipChanged(leadership);

    ReceivedSnapshot IReplicatedState.Load(Snapshot expected, string path) => Snapshots.Load(expected, path);

    IReadOnlyList<PeerAddress> IReplicatedState.Install(Snapshot snapshot, ReceivedSnapshot received)
    {
        writer.Install(received.State);
        Snapshots.Installed(snapshot.Last);
        return State.Addresses;
    }

    Task<(Snapshot Snapshot, ISnapshotSource Source)> IReplicatedState.SnapshotForPeerAsync() => Snapshots.OpenAsync();

    ValueTask<ReadOnlyMemory<byte>> IReplicatedState.AnswerPeerAsync(ReadOnlyMemory<byte> request) =>
        DiskReports.IsRequest(request) ? new(DiskReports.Respond())
        : GuestRequests.IsRequest(request) ? new(Guests.Respond(request))
        : ClusterVersion.IsRequest(request) ? new(Version.Respond())
        : leader.AnswerPeerAsync(request);
}
