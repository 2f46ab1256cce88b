using System.Collections.Immutable;
using Divvy.Consensus.Raft;
using Divvy.Store.Failpoints;
using Divvy.Store.Metrics;

namespace Divvy.Store.Replication;

/// <summary>
/// Runs the Raft core of one member, and carries out its decisions.
/// <para><b>Who does what.</b> The core is stepped under one lock, for microseconds at a time, by whoever has something
/// for it: the threads that receive from peers, the clock, and the log's thread with the proposals that have gathered.
/// After each step everything the core owes is handed on (<see cref="Advance"/>): messages to the transport, which
/// never blocks; what must be durable to <see cref="LogWriter"/>; committed entries to <see cref="Applier"/>. Neither a
/// slow disk nor a long command thus delays a heartbeat. Both have a synchronous step, so that a simulation, or a store
/// in memory, runs them on the caller's thread (<see cref="Drive"/>).</para>
/// <para><b>Proposals</b> gather while the disk is busy and go into the log together, so one synchronisation pays for
/// all of them (group commit). A proposal whose leader was lost is neither forgotten nor repeated blindly. A read
/// barrier in the new term shows when everything that an earlier leader may have accepted has been applied; what was
/// not answered by then cannot be applied any more, because a leader refuses proposals that were sent to it in an
/// earlier term, and is proposed again.</para>
/// <para><b>Reads</b> wait for a barrier (thesis section 6.4). One barrier is under way at a time; callers that come
/// meanwhile share the next one.</para>
/// <para><b>Callers</b> continue on the thread pool. Those that keep or end leases are <i>urgent</i>: they continue on
/// the thread of the step, after it has released the lock (<see cref="FinishStep"/>).</para>
/// </summary>
internal sealed partial class Replica : IAsyncDisposable
{
    private readonly Lock gate = new();
    private readonly Lock driving = new();
    private readonly ReplicaOptions options;
    private readonly RaftNode raft;
    private readonly IReplicatedState state;
    private readonly IPeerTransport? transport;
    private readonly TimeProvider timeProvider;
    private readonly long started;
    private readonly LogWriter writer;
    private readonly Applier applier;
    private readonly ILogStore log;
    private readonly IWorkLoop? writerLoop;
    private readonly IWorkLoop? applierLoop;
    private readonly TaskCompletionSource<Exception> failed =
        new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile LeadershipView leadership;
    private volatile TaskCompletionSource nextLeader = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private NodeId lastLeader;
    private TimeSpan lastTick;
    private volatile bool hasUnsent;
    private volatile bool stopped;
    private int disposed;

    public Replica(
        ReplicaOptions options,
        RaftNode raft,
        ILogStore log,
        IReplicatedState state,
        IPeerTransport? transport,
        TimeProvider timeProvider)
    {
        (this.options, this.raft, this.log, this.state) = (options, raft, log, state);
        (this.transport, this.timeProvider) = (transport, timeProvider);
        started = timeProvider.GetTimestamp();
        nextRequest = options.Salt;
        leadership = new LeadershipView(raft.Term, NodeId.None, IsLeader: false);
        writer = new LogWriter(this, log);
        applier = new Applier(this, state);
        stall = new StallDetector(options.Tick, options.ElectionTimeout);
        appliedIndex = raft.AppliedIndex.Value;
        trailing = new TrailingLog(options, raft.AppliedIndex);
        if (options.RunsInline)
            return;
        writerLoop = options.Loops.Start("divvy log", writer.RunOnce, Fail);
        applierLoop = options.Loops.Start(Applier.LoopName, applier.RunOnce, Fail);
    }

    /// <summary>Ends with the reason when its disk has failed or its cluster rejects it.</summary>
    public Task<Exception> Failed => failed.Task;

    /// <summary>It takes no part any more, and nothing that is asked of it will succeed.</summary>
    public bool IsStopped => stopped;

    public LeadershipView Leadership => leadership;

    /// <summary>Completes when <see cref="Leadership"/> names another leader than the last one.</summary>
    public Task NextLeader => nextLeader.Task;

    /// <summary>Bytes of the log since the newest snapshot.</summary>
    public long BytesSinceSnapshot => log.BytesSinceSnapshot;

    public bool RunsInline => options.RunsInline;

    /// <inheritdoc cref="ReplicaOptions.Grace"/>
    public TimeSpan Grace => options.Grace();

    public PendingRevocations Revocations { get; } = new();

    public IReplicaObserver? Observer => options.Observer;

    public MemberFailpoints Points => options.Instruments.Points;

    public SnapshotMetrics Snapshots => options.Instruments.Metrics.Snapshots;

    private RaftMetrics Metrics => options.Instruments.Metrics.Raft;

    /// <summary>Monotonic time since the replica was made.</summary>
    public TimeSpan Now => timeProvider.GetElapsedTime(started);

    /// <summary>Numbers of the core, for status and metrics.</summary>
    public RaftView View
    {
        get
        {
            lock (gate)
            {
                return new RaftView(
                    raft.Term, raft.Leader, raft.LastEntry.Index, raft.CommittedIndex, AppliedIndex, raft.Membership);
            }
        }
    }

    /// <summary>Begins to take part. A member that is alone leads at once.</summary>
    public void Start(IReadOnlyList<PeerAddress> peers)
    {
        lock (gate)
        {
            transport?.Start(this);
            SetPeers(peers);
            if (raft.Membership.Voters.Count == 1)
                raft.Campaign();
            Advance();
        }

        Drive();
    }

    /// <summary>Runs what is due: heartbeats, elections, repeated barriers and the timeouts of proposals.</summary>
    public void Poll()
    {
        var now = Now;
        var graceTicks = (int)(options.Grace() / options.Tick);
        var done = new Completions();
        Input(() =>
        {
            // After a pause the ticks that were missed are not made up for: the others have gone on without us.
            if (leadership.IsLeader && now - lastTick >= 2 * options.Tick)
                Metrics.HeartbeatLate();
            for (var ticks = 0; now - lastTick >= options.Tick; ticks++)
            {
                if (ticks < MaxTicksAtOnce)
                {
                    WatchDisk();
                    raft.Tick(graceTicks);
                }

                lastTick = ticks < MaxTicksAtOnce ? lastTick + options.Tick : now;
            }

            RepeatBarrier(now, done);
            ExpireProposals(now, done);
            trailing.Forget(now);
            if (trailing.Age(now) is var (last, upTo))
                raft.Compacted(new Snapshot(last, raft.Membership), upTo);
        });
        applier.Finish(done);
        applier.RunCompletions();
        Revocations.Forget(AppliedIndex);
        (applierLoop as PoolLoop)?.RescueIfWaiting();
    }

    /// <summary>Asks another voter to lead, if this member does.</summary>
    public bool TransferLeadership(NodeId target)
    {
        bool accepted;
        lock (gate)
        {
            accepted = raft.TransferLeadership(target);
            Advance();
        }

        Drive();
        return accepted;
    }

    /// <summary>How far a member's log has come, when this one leads; null otherwise.</summary>
    public LogIndex? MatchOf(NodeId member)
    {
        lock (gate)
            return raft.MatchOf(member);
    }

    /// <summary>A snapshot file of this member's own is complete; the log before it may go.</summary>
    public void SnapshotWritten(EntryId last, string file)
    {
        writer.Post(() =>
        {
            log.SnapshotIsThere(last, file);
            log.ReleaseBefore(last);
        });
        writerLoop?.Wake();
        Drive();
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref disposed, 1) != 0)
            return;
        stopped = true;
        // From here on nothing completes by itself, and the transport waits for the answers that it owes.
        FailAll(ReplicaErrors.Stopped());
        if (transport is not null)
            await transport.DisposeAsync().ConfigureAwait(false);
        writerLoop?.Dispose();
        applierLoop?.Dispose();
        FailAll(ReplicaErrors.Stopped());
        applier.RunCompletions();
        log.Dispose();
    }

    /// <summary>The log's thread calls it when a Ready and those before it are durable. It sends the messages that
    /// have waited for that.</summary>
    public void Persisted(ulong number, ImmutableArray<Message> messages)
    {
        if (applier.NoteDurable(number))
            applierLoop?.Wake();
        lock (gate)
        {
            raft.Persisted(number);
            Send(messages);
            Advance();
        }

        FinishStep();
    }

    /// <summary>The log's thread calls it before it writes. It passes the waiting proposals to the core.</summary>
    public void TakeInbox()
    {
        if (HasGathered)
            Points.BeforeLeaderSend.Hit();
        lock (gate)
        {
            if (OfferGathered())
                Advance();
        }

        FinishStep();
    }

    /// <summary>Does what a step has left for after the lock: writes its messages, and runs its urgent callers.
    /// </summary>
    public void FinishStep()
    {
        if (options.RunsInline)
            return;
        if (hasUnsent && Interlocked.Exchange(ref hasUnsent, false))
            ((IDirectTransport)transport!).Flush();
        applier.RunCompletions();
    }

    /// <summary>Follows each step. Where the replica has no threads, it also runs every step that is due.</summary>
    private void Drive()
    {
        FinishStep();
        if (!options.RunsInline)
            return;
        lock (driving)
        {
            while (writer.RunOnce() | applier.RunOnce())
            {
            }
        }

        applier.RunCompletions();
    }

    /// <summary>Dispatches all pending output of the core. The lock is held.</summary>
    private void Advance()
    {
        do
        {
            while (raft.TakeReady() is { } ready)
                Dispatch(ready);
            NoteLeadership();
            if (waitingToApply.Count == 0)
                continue;
            var done = new Completions();
            ReleaseBarriers(done);
            applier.Finish(done);
        }
        while (StartBarrier() || raft.HasReady);
    }

    private void Dispatch(RaftReady ready)
    {
        if (raft.Role == RaftRole.Leader)
            Revocations.Note(ready.Entries);
        Send(ready.Messages);
        foreach (var read in ready.Reads)
            BarrierAnswered(read);
        foreach (var result in ready.Proposals)
            NoteOutcome(result);
        if (writer.TrySkip(ready))
        {
            raft.Persisted(ready.Number);
            Send(ready.MessagesAfterPersist);
        }
        else
        {
            writer.Enqueue(ready, ready.Snapshot is null ? null : Interlocked.Exchange(ref received, null));
            writerLoop?.Wake();
        }

        if (ready.Committed.IsEmpty)
            return;
        applier.Enqueue(ready);
        applierLoop?.Wake();
    }

    private void NoteLeadership()
    {
        var seen = leadership;
        var leads = raft.Role == RaftRole.Leader;
        if (seen.Term == raft.Term && seen.Leader == raft.Leader && seen.IsLeader == leads)
            return;
        var now = new LeadershipView(raft.Term, raft.Leader, leads);
        leadership = now;
        if (leads && (!seen.IsLeader || seen.Term != now.Term))
            Observer?.Leads(now.Term, raft.LastEntry);
        if (now.HasLeader && now.Leader != lastLeader)
        {
            if (!lastLeader.IsNone)
                Metrics.LeaderChanged();
            lastLeader = now.Leader;
            Interlocked.Exchange(ref nextLeader, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        }

        applier.Enqueue(now);
        applierLoop?.Wake();
        LeaderChanged(now);
    }

    /// <summary>Passes an input to the core, and dispatches its output. After a disk failure or a broken invariant it
    /// does nothing, because the member must neither lead nor acknowledge.</summary>
    private void Input(Action input)
    {
        try
        {
            lock (gate)
            {
                if (stopped)
                    return;
                input();
                Advance();
            }

            Drive();
        }
        catch (Exception failure) when (failure is not Rpc.RpcException)
        {
            Fail(failure);
        }
    }

    /// <summary>Stops the member for good.</summary>
    public void Fail(Exception failure)
    {
        stopped = true;
        failed.TrySetResult(failure);
        // Not here: who is told may dispose of this replica, and with it of the thread that reports.
        ThreadPool.UnsafeQueueUserWorkItem(
            static replica => replica.FailAll(ReplicaErrors.Stopped()), this, preferLocal: false);
    }
}
