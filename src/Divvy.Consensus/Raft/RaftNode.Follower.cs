namespace Divvy.Consensus.Raft;

/// <summary>What a follower does with its leader's messages: paper section 5.3 and figure 2, section 7 for
/// snapshots.</summary>
public sealed partial class RaftNode
{
    private Snapshot? pendingSnapshot;

    private void FollowLeader(Message message)
    {
        if (Role == RaftRole.Leader)
        {
            // Two leaders of one term: voters have forgotten their votes. The next election compares their logs.
            BecomeFollower(Term, NodeId.None);
            return;
        }

        if (Role != RaftRole.Follower || Leader != message.From)
            BecomeFollower(Term, message.From);
        sinceElectionReset = 0;
        switch (message.Kind)
        {
            case MessageKind.AppendEntries:
                AcceptEntries(message);
                break;
            case MessageKind.Heartbeat:
                // A leader never tells a follower a commit beyond what it has acknowledged (see SendHeartbeat).
                var holds = HoldsAcknowledged(message);
                if (holds)
                    log.CommitTo(message.Commit);
                Send(new Message
                {
                    Kind = MessageKind.HeartbeatResponse,
                    To = Leader,
                    Term = Term,
                    Context = message.Context,
                    Reject = !holds,
                });
                break;
            default:
                AcceptSnapshot(message);
                break;
        }
    }

    private void AcceptEntries(Message message)
    {
        if (message.Log.Index < log.CommittedIndex)
        {
            // What is committed matches by definition.
            AcknowledgeCommitted();
            return;
        }

        var hasOtherContent = log.Matches(message.Log) && log.Contradicts(message.Log, message.Context);
        if (hasOtherContent || !log.Matches(message.Log))
        {
            Send(new Message
            {
                Kind = MessageKind.AppendEntriesResponse,
                To = Leader,
                Term = Term,
                Reject = true,
                Log = message.Log,
                Hint = log.LastAtOrBefore(message.Log.Index, message.Log.Term),
                Context = hasOtherContent ? message.Context : 0,
            });
            return;
        }

        agreesWithLeader = true;
        // A notice of a commit needs no response. If the leader did wait for one, it asks again after a heartbeat.
        var isNotice = message is { Entries.IsEmpty: true, Context: 0 }
            && LogIndex.Min(message.Log.Index, message.Commit) > log.CommittedIndex;
        var last = log.Merge(message.Log, message.Entries);
        log.CommitTo(LogIndex.Min(message.Commit, last));
        if (!isNotice)
            Acknowledge(last);
    }

    private void Acknowledge(LogIndex last) => SendAfterPersist(AcknowledgementOf(last));

    private void AcknowledgeCommitted() => SendAfterPersist(WithCommitted(AcknowledgementOf(log.CommittedIndex)));

    private Message AcknowledgementOf(LogIndex last) => new()
    {
        Kind = MessageKind.AppendEntriesResponse,
        To = Leader,
        Term = Term,
        Log = new EntryId(Term.Zero, last),
    };

    private void AcceptSnapshot(Message message)
    {
        var snapshot = message.Snapshot!;
        if (snapshot.Last.Index <= log.CommittedIndex)
        {
            AcknowledgeCommitted();
            return;
        }

        if (log.Matches(snapshot.Last))
        {
            // Paper section 7: the log already holds the snapshot's last entry, so it only says what is committed.
            log.CommitTo(snapshot.Last.Index);
            AcknowledgeCommitted();
            return;
        }

        log.Restore(snapshot);
        tracker.Change(snapshot.Membership, log.LastIndex);
        membershipRestored = membershipApplied = snapshot.Last.Index;
        pendingSnapshot = snapshot;
        Acknowledge(log.LastIndex);
    }
}
