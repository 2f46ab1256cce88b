namespace Divvy.Consensus.Mvcc;

/// <summary>A command for the <see cref="ValueTable"/> with a prefix. A closed family.</summary>
internal abstract record ValueCommand(ReadOnlyMemory<byte> Prefix) : MvccCommand;

/// <summary>Creates the table if there is none, and moves the next values from the store's keys into it. Its result
/// is a <see cref="MoveValuesResult"/>.</summary>
/// <param name="Prefix">Not empty.</param>
/// <param name="MaxKeys">How many keys it looks at.</param>
internal sealed record MoveValuesCommand(ReadOnlyMemory<byte> Prefix, int MaxKeys) : ValueCommand(Prefix);

/// <summary>Stores a shard's batch and its stamp, if the table is complete and the writer is not fenced (R27 in
/// docs/design/handoff.md). Its result is a <see cref="TxnResult"/>.</summary>
/// <param name="Prefix">The table's prefix.</param>
/// <param name="RecordKey">The key of the shard's record.</param>
/// <param name="RecordRevision">The revision at which that record showed the writer as the owner.</param>
/// <param name="StampKey">The key of the stamp of the shard's last write.</param>
/// <param name="Stamp">The new stamp, which must be above the last.</param>
/// <param name="Changes">Table keys with their contents. Null deletes a value.</param>
internal sealed record WriteValuesCommand(
    ReadOnlyMemory<byte> Prefix,
    ReadOnlyMemory<byte> RecordKey,
    long RecordRevision,
    ReadOnlyMemory<byte> StampKey,
    ReadOnlyMemory<byte> Stamp,
    (ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte>? Content)[] Changes) : ValueCommand(Prefix);

/// <summary>What a <see cref="MoveValuesCommand"/> has done.</summary>
/// <param name="Revision">The store's revision afterwards.</param>
/// <param name="Count">The values that it has moved.</param>
/// <param name="Bytes">The size of their contents.</param>
internal sealed record MoveValuesResult(long Revision, int Count, int Bytes) : MvccResult(MvccOutcome.Ok, Revision);
