namespace Divvy.Consensus.Raft;

/// <summary>The outcome of one read barrier: once <see cref="Index"/> is applied, a read sees everything acknowledged
/// before the barrier was asked for. Null: retry, because there was no definite response.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ReadResult(ulong Request, LogIndex? Index);
