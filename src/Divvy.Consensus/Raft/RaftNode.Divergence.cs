namespace Divvy.Consensus.Raft;

/// <summary>Members whose disks went back in time, which the paper rules out and operators do not.
/// <para>A member on an old copy of its volume lacks entries that it acknowledged. If a majority goes back, it commits
/// other entries at indexes that the rest has committed already, possibly in terms with the same numbers: a fork. So
/// members compare entries by term and by a fingerprint of their content:</para>
/// <list type="bullet">
/// <item>A heartbeat names the last entry that the follower acknowledged, and a probe the entry before its own.</item>
/// <item>A vote, and an acknowledgement that skips the comparison, name the sender's last committed entry.</item>
/// </list>
/// <para>A leader stops counting a follower that contradicts it. It tells that follower so only after a quorum without
/// it has confirmed the leader's own log, so a minority never makes the majority give up its data. Earlier versions
/// leave these fields empty and ignore them.</para></summary>
public sealed partial class RaftNode
{
    /// <summary>The current leader's log was compared with this one, and they agree.</summary>
    private bool agreesWithLeader;

    /// <summary>This member's log is not the cluster's. The shell must stop the member.</summary>
    public bool HasDiverged { get; private set; }

    private Message WithCommitted(Message message) => message with
    {
        Hint = new EntryId(log.TermAt(log.CommittedIndex)!.Value, log.CommittedIndex),
        Context = log.FingerprintAt(log.CommittedIndex),
    };

    /// <summary>Whether this log still has what the leader remembers it acknowledging.</summary>
    private bool HoldsAcknowledged(Message heartbeat)
    {
        // A leader of an earlier version names no entry, and never decides.
        var isLost = heartbeat.Commit > log.LastIndex;
        HasDiverged |= heartbeat.Reject || (isLost && heartbeat.Log == EntryId.Zero);
        if (isLost || heartbeat.Reject || log.Contradicts(heartbeat.Log, fingerprint: 0))
            return false;
        agreesWithLeader |= heartbeat.Commit > LogIndex.Zero;
        return true;
    }

    /// <summary>Whether a follower's response shows that its log is not a prefix of this leader's.</summary>
    private bool ShowsDivergence(Message response) => response switch
    {
        { Kind: MessageKind.HeartbeatResponse } => response.Reject,
        { Reject: true } => response.Context != 0,
        _ => log.Contradicts(response.Hint, response.Context),
    };

    private bool IsConfirmedAgainst(ulong? divergedAtRound) =>
        divergedAtRound is { } found && HasCommittedInTerm && tracker.ConfirmedRound() > found;

    /// <summary>An index that this member has committed already proves nothing before the logs were compared: it may
    /// be an index of another history.</summary>
    private bool MayReadAt(LogIndex index) => agreesWithLeader || index > log.CommittedIndex;
}
