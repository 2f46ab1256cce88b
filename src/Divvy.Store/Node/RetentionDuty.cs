using Divvy.Consensus.Mvcc;
using Divvy.Store.Replication;

namespace Divvy.Store.Node;

/// <summary>What a leader does about old history: compacts it, if it is told how much to keep. Followers count along,
/// so that the next leader goes on at the same pace.</summary>
internal sealed class RetentionDuty(GuardedState state, Replica replica, MemberOptions options)
{
    private readonly RetentionPolicy? policy =
        options.RetainedRevisions > 0 ? RetentionPolicy.ByCount(options.RetainedRevisions)
        : options.RetainedTime > TimeSpan.Zero ? RetentionPolicy.ByAge(options.RetainedTime)
        : null;

    public void Poll()
    {
        if (policy is null)
            return;
        long revision;
        lock (state.Gate)
        {
            revision = policy.Poll(replica.Now, state.Machine.Mvcc.Revision);
            if (revision <= Math.Max(0, state.Machine.Mvcc.CompactedRevision))
                return;
        }

        // Nobody waits for it: the next one makes up for one that is lost.
        _ = replica.ProposeAsLeader(new CompactCommand(revision), replica.Leadership.Term);
    }
}
