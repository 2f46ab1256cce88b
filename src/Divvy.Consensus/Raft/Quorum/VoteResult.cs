namespace Divvy.Consensus.Raft.Quorum;

[EditorBrowsable(EditorBrowsableState.Never)]
public enum VoteResult
{
    Pending,
    Won,
    Lost,
}
