namespace Divvy.Rpc;

/// <summary>An owner's batch for the value table in its own process.</summary>
/// <param name="Namespace">The shard's namespace.</param>
/// <param name="Shard">The shard.</param>
/// <param name="Generation">The owner's generation.</param>
/// <param name="Sequence">The batch's number.</param>
/// <param name="Rows">Each <see cref="TableKey"/> with its <see cref="ValueContent"/>. Null deletes a value.</param>
internal readonly record struct TableBatch(
    string Namespace,
    string Shard,
    long Generation,
    long Sequence,
    (ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte>? Content)[] Rows);
