namespace Divvy.Consensus.Mvcc;

/// <summary>The response to a command or a read. The revision is the store's after it, or within a transaction the one
/// that the operation saw or made. A closed family; the payload is meaningful when the outcome is Ok.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record MvccResult(MvccOutcome Outcome, long Revision) : StoreResult;

[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RangeResult(
    MvccOutcome Outcome, long Revision, IReadOnlyList<KeyRecord> Records, long Count, bool More)
    : MvccResult(Outcome, Revision);

[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PutResult(MvccOutcome Outcome, long Revision, KeyRecord? Previous) : MvccResult(Outcome, Revision);

[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DeleteRangeResult(
    MvccOutcome Outcome, long Revision, long Deleted, IReadOnlyList<KeyRecord> Previous)
    : MvccResult(Outcome, Revision);

/// <param name="Outcome">The outcome.</param>
/// <param name="Revision">The store's revision; 0 for a nested transaction, as in etcd.</param>
/// <param name="Succeeded">Which branch was taken.</param>
/// <param name="Results">One for each operation of that branch.</param>
/// <param name="Branch">The operations of that branch.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TxnResult(
    MvccOutcome Outcome,
    long Revision,
    bool Succeeded,
    IReadOnlyList<MvccResult> Results,
    IReadOnlyList<MvccOperation> Branch) : MvccResult(Outcome, Revision);

[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LeaseGrantResult(MvccOutcome Outcome, long Revision, long Id, long TtlSeconds)
    : MvccResult(Outcome, Revision);

/// <summary>The response to a command that has no payload, and to every command that was rejected.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PlainResult(MvccOutcome Outcome, long Revision) : MvccResult(Outcome, Revision);
