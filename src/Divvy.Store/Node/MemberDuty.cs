using Divvy.Consensus.Raft.Membership;
using Divvy.Consensus.State;
using Divvy.Store.Metrics;
using Divvy.Store.Replication;

namespace Divvy.Store.Node;

/// <summary>What a leader does about changes of members: checks that they do no harm, and proposes them.</summary>
internal sealed class MemberDuty(GuardedState state, Replica replica, RaftMetrics metrics, int maxLearners)
{
    /// <summary>Share of the leader's log that a learner must hold before it gets a vote; etcd's.</summary>
    private const double ReadyShare = 0.9;

    /// <summary>Changes the members as a question asks. Null: this member leads no more.</summary>
    public async ValueTask<LeaderAnswer?> ChangeAsync(LeaderQuestion question)
    {
        if (question.IsRepeated && IsDone(question))
            return new LeaderAnswer { Outcome = MemberOutcome.Ok };
        var outcome = Check(question);
        if (outcome != MemberOutcome.Ok)
            return new LeaderAnswer { Outcome = outcome };
        var change = MembershipChange.Single(question.Operation, question.Subject);
        var (applied, refusal) = replica.ProposeMembership(change, question.Member);
        if (refusal is not null)
            return replica.Leadership.IsLeader ? new LeaderAnswer { Outcome = MemberOutcome.Refused } : null;
        var result = (MemberResult)await applied!.Value.ConfigureAwait(false);
        if (question.Kind == LeaderQuestionKind.PromoteMember && result.Outcome == MemberOutcome.Ok)
            metrics.LearnerPromoted();
        return new LeaderAnswer { Outcome = result.Outcome };
    }

    /// <summary>Whether the members are as a change would make them. A member that is added has an id of its own, which
    /// nobody else asks for.</summary>
    private bool IsDone(LeaderQuestion question)
    {
        lock (state.Gate)
        {
            return question.Kind switch
            {
                LeaderQuestionKind.AddMember => state.Machine.Members.Find(question.Subject) is not null,
                LeaderQuestionKind.RemoveMember => state.Machine.Members.WasRemoved(question.Subject),
                LeaderQuestionKind.DemoteMember => state.Machine.Membership.IsLearner(question.Subject),
                _ => state.Machine.Membership.IsVoter(question.Subject),
            };
        }
    }

    private MemberOutcome Check(LeaderQuestion question)
    {
        lock (state.Gate)
        {
            var (members, membership) = (state.Machine.Members, state.Machine.Membership);
            if (!StartedMembers.Suffice(members, membership, question.Operation, question.Subject))
                return MemberOutcome.NotEnoughStartedMembers;
            if (question.Member is { } added)
            {
                var tooMany = question.Operation == MembershipOperation.AddLearner
                    && membership.Learners.Count >= maxLearners;
                return tooMany ? MemberOutcome.TooManyLearners : members.CheckAdd(added.Id, added.PeerUrls);
            }

            if (members.Find(question.Subject) is null)
                return MemberOutcome.NotFound;
            if (question.Kind is LeaderQuestionKind.RemoveMember or LeaderQuestionKind.DemoteMember)
                return MemberOutcome.Ok;
            if (!membership.IsLearner(question.Subject))
                return MemberOutcome.NotALearner;
        }

        var match = replica.MatchOf(question.Subject)?.Value ?? 0;
        return match >= replica.View.LastIndex.Value * ReadyShare ? MemberOutcome.Ok : MemberOutcome.LearnerNotReady;
    }
}
