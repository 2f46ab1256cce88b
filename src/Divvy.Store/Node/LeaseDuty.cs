using Divvy.Consensus;
using Divvy.Consensus.Mvcc;
using Divvy.Consensus.Raft;
using Divvy.Rpc.Threading;
using Divvy.Store.Replication;

namespace Divvy.Store.Node;

/// <summary>
/// What a leader does about leases: renews them, ends those that are over, and writes down what is left of long ones.
/// <para>A lease that is over is revoked through the log, after the member has made sure that it still leads: one that
/// was held up by its disk or its scheduler must not end leases that its successor is renewing. The same confirmation
/// comes before a renewal, so no two clients ever believe in a lease and in its end.</para>
/// <para>A renewal does not wait until the log is applied, unless the log has something about its lease
/// (<see cref="TryRenewAhead"/>). Neither a backlog nor a slow disk delays it then.</para>
/// </summary>
internal sealed class LeaseDuty(GuardedState state, LeaseKeeper keeper, Replica replica, MemberOptions options)
{
    /// <summary>Leases that one poll revokes at most; the next poll goes on. etcd ends 1,000 a second.</summary>
    private const int MaxExpiriesPerPoll = 1000;

    /// <summary>Checkpoints taken at a time; etcd's batch.</summary>
    private const int MaxCheckpoints = 1000;

    /// <summary>Held while checkpoints are taken and proposed, so that their order in the log is the order in which
    /// they were decided. Taken before the state's and Raft's locks, never while one of them is held.</summary>
    private readonly Lock checkpointing = new();

    // Not disposed: it holds no handle, and a renewal may come after the end.
    private readonly SemaphoreSlim ending = new(1, 1);

    /// <summary>The leases that are over and are being revoked.</summary>
    public SideWork Expiring { get; } = new(replica.RunsInline);

    /// <summary>Does what is due.</summary>
    /// <param name="extendsLeases">Whether to grant extensions (<see cref="LeaseExtensions"/>).</param>
    public void Poll(bool extendsLeases)
    {
        Expiring.Begin(() => ExpireAsync(options.ExpiresLeasesOffPool));
        TakeCheckpoints(extendsLeases);
    }

    /// <summary>Renews a lease although entries may still wait to be applied. Null: they might change the result, so
    /// the caller must wait for them and use <see cref="RenewAsync"/>.</summary>
    /// <param name="renewal">The request.</param>
    /// <param name="confirmed">This member's leadership from before it had a majority confirm the leader.</param>
    /// <remarks>A leader counts only after it has applied all entries of earlier terms, and it knows the revocations
    /// and checkpoints of its own term before they are applied. A grant that is not applied yet finds no lease here.
    /// </remarks>
    public LeaderAnswer? TryRenewAhead(LeaderQuestion renewal, LeadershipView confirmed)
    {
        var lease = renewal.Lease;
        if (replica.Leadership != confirmed || replica.Revocations.Contains(lease))
            return null;
        lock (state.Gate)
        {
            var mayRenew = keeper.IsCounting && keeper.Leads == confirmed.Term && keeper.Deadlines.Mark(lease) == 0;
            return mayRenew ? Extend(renewal) : null;
        }
    }

    /// <summary>Renews a lease. Null: this member leads no more.</summary>
    public async ValueTask<LeaderAnswer?> RenewAsync(LeaderQuestion renewal)
    {
        if (!TryRenew(renewal, out var answer, out var checkpoint))
        {
            // It is over and not yet revoked: whoever is told so must not find it alive afterwards. It may turn out
            // that it is not to blame, and counts anew.
            await ExpireAsync(isUrgent: false).ConfigureAwait(false);
            if (!TryRenew(renewal, out answer, out checkpoint))
                return new LeaderAnswer();
        }

        var isCleared = checkpoint.Mark == 0
            || await ClearCheckpointAsync(renewal.Lease, checkpoint.Mark, checkpoint.Term).ConfigureAwait(false);
        return isCleared ? answer : null;
    }

    /// <summary>A lease and what is left of it. Null: this member leads no more.</summary>
    public LeaderAnswer? Look(long lease, bool withKeys, bool isForwarded)
    {
        (isForwarded ? replica.Points.BeforeForwardedLeaseLookup : replica.Points.BeforeLeaseLookup).Hit();
        lock (state.Gate)
        {
            if (!keeper.IsCounting)
                return null;
            if (state.Machine.Mvcc.FindLease(lease) is not { } found)
                return new LeaderAnswer { TtlSeconds = -1 };
            var left = keeper.Deadlines.Remaining(lease, replica.Now) ?? TimeSpan.Zero;
            return new LeaderAnswer
            {
                TtlSeconds = found.TtlSeconds,
                LeftMilliseconds = (long)left.TotalMilliseconds,
                Keys = withKeys ? [.. found.Keys] : [],
            };
        }
    }

    /// <summary>Revokes the leases that are over, after this member has confirmed that it leads. One at a time, and
    /// within one term: what one has found over, another one, or a new term, may count anew meanwhile, and once that
    /// has been renewed it must live.</summary>
    private async Task ExpireAsync(bool isUrgent)
    {
        await ending.WaitAsync().ConfigureAwait(false);
        try
        {
            await ExpireDueAsync(isUrgent).ConfigureAwait(false);
        }
        finally
        {
            ending.Release();
        }
    }

    /// <summary>Proposes the checkpoints that are due, so that the next leader, or the same after a restart, does not
    /// begin long leases anew. Nobody waits for them: one that gets lost is taken again after the next interval, and
    /// whoever renews meanwhile goes behind it in the log.</summary>
    private void TakeCheckpoints(bool extendsLeases)
    {
        lock (checkpointing)
        {
            List<(long Id, long LeftSeconds)> due;
            Term term;
            lock (state.Gate)
            {
                keeper.Extensions.IsOn = extendsLeases;
                due = keeper.Extensions.TakeCheckpoints(replica.Now, MaxCheckpoints);
                due.AddRange(keeper.Deadlines.TakeCheckpoints(replica.Now, MaxCheckpoints));
                term = keeper.Leads;
            }

            var proposed = due
                .TakeWhile(one => replica.ProposeAsLeader(new LeaseCheckpointCommand(one.Id, one.LeftSeconds), term)
                    is not null)
                .Count();
            if (proposed < due.Count)
                NoteRejected(due[proposed..], term);
        }
    }

    /// <summary>A leader also rejects proposals during a transfer of its leadership, which may not happen.</summary>
    private void NoteRejected(List<(long Id, long LeftSeconds)> checkpoints, Term term)
    {
        lock (state.Gate)
        {
            if (keeper.Leads == term)
                checkpoints.ForEach(one => keeper.Extensions.Rejected(one.Id));
        }
    }

    private async Task ExpireDueAsync(bool isUrgent)
    {
        IReadOnlyList<long> due;
        var term = replica.Leadership.Term;
        var patience = options.ElectionTimeout;
        lock (state.Gate)
        {
            due = keeper.Deadlines.TakeDue(replica.Now, MaxExpiriesPerPoll);
            // Extensions allow for a slow leader already. Counting them again would keep a dead session for ever.
            patience += keeper.Extensions.IsOn ? PauseEstimate.Longest : TimeSpan.Zero;
        }

        if (due.Count == 0)
            return;
        var ended = 0;
        var asked = replica.Now;
        try
        {
            await replica.ReadBarrierAsync(isUrgent).ConfigureAwait(false);
            if (replica.Now - asked > patience)
            {
                // It was held up, and so were the renewals that should have come: nobody is to blame for them.
                CountAnew();
                return;
            }

            List<ValueTask<StoreResult>> revoking =
                [.. StillOver(due)
                    .Select(lease => replica.ProposeAsLeader(new LeaseRevokeCommand(lease), term, isUrgent))
                    .TakeWhile(proposed => proposed is not null).Select(proposed => proposed!.Value)];
            foreach (var result in revoking)
            {
                if (await result.ConfigureAwait(false) is MvccResult { Outcome: MvccOutcome.Ok })
                    ended++;
            }
        }
        catch (Rpc.RpcException)
        {
            // No leader confirmed in time, or it changed: what is still over will be found over again.
        }

        lock (state.Gate)
        {
            keeper.Expired += ended;
            foreach (var lease in due.Where(lease => state.Machine.Mvcc.FindLease(lease) is not null))
                keeper.Deadlines.Rearm(lease);
        }
    }

    /// <summary>Without those that a new term, which the barrier has made this member apply, counts anew.</summary>
    private List<long> StillOver(IReadOnlyList<long> leases)
    {
        lock (state.Gate)
            return [.. leases.Where(lease => keeper.Deadlines.Remaining(lease, replica.Now) == TimeSpan.Zero)];
    }

    private void CountAnew()
    {
        lock (state.Gate)
        {
            if (keeper.IsCounting)
                keeper.Begin();
        }
    }

    /// <summary>False: it is over, but it is still there. A null answer: this member does not count. A mark above 0: a
    /// checkpoint is to be taken back before the answer is given.</summary>
    private bool TryRenew(LeaderQuestion renewal, out LeaderAnswer? answer, out (int Mark, Term Term) checkpoint)
    {
        var lease = renewal.Lease;
        lock (state.Gate)
        {
            answer = null;
            checkpoint = (0, keeper.Leads);
            if (!keeper.IsCounting)
                return true;
            answer = Extend(renewal);
            if (answer is not null)
            {
                checkpoint.Mark = keeper.Deadlines.Mark(lease);
                return true;
            }

            answer = new LeaderAnswer();
            return state.Machine.Mvcc.FindLease(lease) is null;
        }
    }

    /// <summary>Null: the lease is unknown or over. The state's lock is held.</summary>
    private LeaderAnswer? Extend(LeaderQuestion renewal)
    {
        var lease = renewal.Lease;
        if (!keeper.Deadlines.TryRenew(lease, replica.Now))
            return null;
        keeper.Renewed++;
        var ttlSeconds = state.Machine.Mvcc.FindLease(lease)!.TtlSeconds;
        var (seconds, promisedUntil) = keeper.Extensions.Renew(lease, ttlSeconds, renewal.Flag, replica.Now);
        keeper.Deadlines.KeepUntil(lease, promisedUntil);
        return new LeaderAnswer { TtlSeconds = seconds };
    }

    /// <summary>Gives a renewed lease its full time in the log again. False: this member leads no more, so the renewal
    /// must not be answered.
    /// <exception cref="Rpc.RpcException">It could not be applied in time.</exception></summary>
    private async ValueTask<bool> ClearCheckpointAsync(long lease, int mark, Term term)
    {
        replica.Points.BeforeRenewalCheckpoint.Hit();
        ValueTask<StoreResult>? clearing;
        lock (checkpointing)
            clearing = replica.ProposeAsLeader(new LeaseCheckpointCommand(lease, 0), term);
        if (clearing is null)
            return false;
        await clearing.Value.ConfigureAwait(false);
        lock (state.Gate)
            keeper.Deadlines.Cleared(lease, mark);
        return true;
    }
}
