namespace Divvy.Rpc;

/// <summary>A shard's batch for <see cref="IValueTables"/>, with its fence.</summary>
/// <param name="Prefix">The table.</param>
/// <param name="RecordKey">The key of the shard's record.</param>
/// <param name="RecordRevision">The revision that the record must still have.</param>
/// <param name="StampKey">The key of the shard's stamp.</param>
/// <param name="Stamp">The new stamp, which must be above the last.</param>
/// <param name="Changes">Keys with their <see cref="ValueContent"/>. Null deletes a value.</param>
internal readonly record struct TableWrite(
    byte[] Prefix,
    byte[] RecordKey,
    long RecordRevision,
    byte[] StampKey,
    byte[] Stamp,
    (ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte>? Content)[] Changes);
