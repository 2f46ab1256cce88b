using Divvy.Consensus;
using Divvy.Consensus.Auth;
using Divvy.Consensus.Mvcc;
using Divvy.Consensus.Mvcc.Leases;
using Divvy.Store.Replication;

namespace Divvy.Store.Node;

/// <summary>What clients ask about leases, of whichever member: the log grants them, the leader renews them.</summary>
internal sealed class LeaseRequests(
    GuardedState state, LeaseKeeper keeper, LeaseIds ids, Replica replica, LeaderDesk leader)
{
    /// <summary>Grants a lease under an id that no lease has when the client chose none.</summary>
    public async ValueTask<StoreResult> GrantAsync(long id, long ttlSeconds, CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var chosen = id;
            if (chosen == 0)
            {
                lock (state.Gate)
                    chosen = ids.Next();
            }

            // In the member's own name: logs hold grants that were refused for want of a user, and must stay so.
            var command = new LeaseGrantCommand(chosen, ttlSeconds);
            var result = await replica.ProposeAsync(command, Caller.Internal).ConfigureAwait(false);
            if (id != 0 || result is not LeaseGrantResult { Outcome: MvccOutcome.LeaseExists })
                return result;
        }
    }

    /// <summary>Renews a lease; a time to live of 0 says that there is none. The revision is from before the renewal,
    /// as clients may take it for a time when the lease surely lived.
    /// <exception cref="Rpc.RpcException">Unavailable: no leader could be asked in time.</exception></summary>
    public async ValueTask<(long Revision, long TtlSeconds)> RenewAsync(
        long lease, bool mayExtend, CancellationToken cancellationToken)
    {
        var revision = state.Revision;
        var question = new LeaderQuestion(LeaderQuestionKind.Renew) { Lease = lease, Flag = mayExtend };
        var answer = await leader.AskAsync(question, cancellationToken).ConfigureAwait(false);
        return (revision, answer.TtlSeconds);
    }

    /// <inheritdoc cref="LeaderDesk.RenewBlocking"/>
    public TimeSpan? RenewBlocking(long lease, TimeSpan timeout) => leader.RenewBlocking(lease, timeout);

    /// <summary>A lease and what is left of it, and its keys if asked; null when there is none.</summary>
    public async ValueTask<LeaseState?> LookAsync(long lease, bool withKeys, CancellationToken cancellationToken)
    {
        var question = new LeaderQuestion(LeaderQuestionKind.LeaseState) { Lease = lease, Flag = withKeys };
        var answer = await leader.AskAsync(question, cancellationToken).ConfigureAwait(false);
        return answer.TtlSeconds < 0
            ? null
            : new LeaseState(answer.TtlSeconds, TimeSpan.FromMilliseconds(answer.LeftMilliseconds), answer.Keys);
    }

    /// <summary>The ids of all leases, the one that ends first leading where this member counts.</summary>
    public IReadOnlyList<long> Ids()
    {
        lock (state.Gate)
        {
            var now = replica.Now;
            return
            [
                .. state.Machine.Mvcc.Leases.OrderBy(lease => keeper.Deadlines.Remaining(lease.Id, now))
                    .Select(lease => lease.Id),
            ];
        }
    }

    /// <summary>What is left of a lease by this member's clock; null: it counts no leases, or knows none of this
    /// id.</summary>
    public TimeSpan? LeftOf(long lease)
    {
        lock (state.Gate)
            return keeper.Deadlines.Remaining(lease, replica.Now);
    }
}
