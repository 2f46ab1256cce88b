using Divvy.Consensus.Packing;

namespace Divvy.Consensus.Mvcc;

/// <summary>Reads values of one table after the other, as they were when the tables were added. It can pause while the
/// tables change, but its calls must be serialized with theirs.</summary>
internal sealed class TableWalk
{
    private readonly Queue<(ValueTable Table, PackedWalk Values)> parts = [];

    /// <summary>The table of the current value.</summary>
    public ValueTable Table => parts.Peek().Table;

    /// <summary>What the current value adds to its table's checksum.</summary>
    public uint Checksum => Table.ChecksumOf(parts.Peek().Values.Key, parts.Peek().Values.Value.Span);

    public void Add(ValueTable table, byte[] first, byte[]? end) => parts.Enqueue((table, table.Walk(first, end)));

    /// <summary>Moves to the next value. False: there is none.</summary>
    public bool MoveNext()
    {
        while (parts.Count > 0 && !parts.Peek().Values.MoveNext())
            parts.Dequeue();
        return parts.Count > 0;
    }

    /// <summary>The current value as etcd's API shows it.</summary>
    public KeyRecord ToRecord()
    {
        var (table, values) = parts.Peek();
        return table.RecordOf(values.Key, values.Value);
    }

    /// <inheritdoc cref="PackedWalk.Release"/>
    public void Release()
    {
        while (parts.TryDequeue(out var part))
            part.Values.Release();
    }
}
