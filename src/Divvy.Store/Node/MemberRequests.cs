using Divvy.Consensus.Raft;
using Divvy.Consensus.Raft.Membership;
using Divvy.Consensus.State;
using Divvy.Store.Replication;

namespace Divvy.Store.Node;

/// <summary>What clients ask for about the members of the cluster, of whichever of them: others, or another
/// leader.</summary>
internal sealed class MemberRequests(
    GuardedState state, Replica replica, LeaderDesk leader, TimeSpan patience, TimeProvider timeProvider)
{
    public ValueTask<MemberOutcome> AddAsync(
        MemberRecord member, bool asLearner, CancellationToken cancellationToken) => ChangeAsync(
        new LeaderQuestion(LeaderQuestionKind.AddMember) { Member = member, Flag = asLearner }, cancellationToken);

    public ValueTask<MemberOutcome> RemoveAsync(NodeId member, CancellationToken cancellationToken) =>
        ChangeAsync(new LeaderQuestion(LeaderQuestionKind.RemoveMember) { Target = member }, cancellationToken);

    /// <summary>Gives a learner a vote.</summary>
    public ValueTask<MemberOutcome> PromoteAsync(NodeId member, CancellationToken cancellationToken) =>
        ChangeAsync(new LeaderQuestion(LeaderQuestionKind.PromoteMember) { Target = member }, cancellationToken);

    /// <summary>Makes a voter a learner.</summary>
    public ValueTask<MemberOutcome> DemoteAsync(NodeId member, CancellationToken cancellationToken) =>
        ChangeAsync(new LeaderQuestion(LeaderQuestionKind.DemoteMember) { Target = member }, cancellationToken);

    /// <summary>Waits until this member knows of a change of members. It gives up without a word when the time of a
    /// request is over: a member that was removed may never hear of it.</summary>
    public async ValueTask SeeAsync(Func<MemberBook, MembershipState, bool> isDone, CancellationToken cancellationToken)
    {
        for (var deadline = replica.Now + patience; replica.Now < deadline;)
        {
            lock (state.Gate)
            {
                if (isDone(state.Machine.Members, state.Machine.Membership))
                    return;
            }

            await Task.Delay(LeaderDesk.Retry, timeProvider, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Hands leadership to a voter, if this member leads, and waits until it has it.
    /// <exception cref="Rpc.RpcException">This member does not lead, the target has no vote, or it did not take over in
    /// time.</exception></summary>
    public async ValueTask MoveLeaderAsync(NodeId target, CancellationToken cancellationToken)
    {
        var leadership = replica.Leadership;
        if (!leadership.IsLeader)
            throw ReplicaErrors.NotLeader();
        if (target == leadership.Leader)
            return;
        if (!replica.TransferLeadership(target))
            throw ReplicaErrors.BadTransferee();
        var deadline = replica.Now + patience;
        while (replica.Leadership.Leader != target)
        {
            if (replica.Now > deadline)
                throw ReplicaErrors.TransferTimedOut();
            await Task.Delay(LeaderDesk.Retry, timeProvider, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Asks the leader for a change of members, unless this member knows already that too few of them have
    /// started: then there may be no leader to ask, and that is the reason.</summary>
    private async ValueTask<MemberOutcome> ChangeAsync(LeaderQuestion question, CancellationToken cancellationToken)
    {
        lock (state.Gate)
        {
            var (members, membership) = (state.Machine.Members, state.Machine.Membership);
            if (!StartedMembers.Suffice(members, membership, question.Operation, question.Subject))
                return MemberOutcome.NotEnoughStartedMembers;
        }

        return (await leader.AskAsync(question, cancellationToken).ConfigureAwait(false)).Outcome;
    }
}
