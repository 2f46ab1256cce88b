using Divvy.Consensus.Raft;
using Divvy.Consensus.State;
using Divvy.Store.Replication;

namespace Divvy.Store.Node;

/// <summary>What a member begins with: read from its disk, or made for a new one.</summary>
internal sealed record MemberStart(
    StoreIdentity Identity,
    ReplicaOptions Options,
    RaftNode Raft,
    ILogStore Log,
    StateMachine State,
    IPeerTransport? Transport,
    MemberDisks Disks)
{
    /// <summary>What a crash had torn from the end of the log; null: nothing.</summary>
    public string? Repair { get; init; }

    /// <summary>It was restored from a backup, and has stored no entry since.</summary>
    public bool IsNewlyRestored { get; init; }

    /// <summary>The index up to which its log was committed, if it begins with a restored snapshot; otherwise 0.
    /// </summary>
    public long CommittedAfterRestore { get; init; }
}
