using Divvy.Consensus.Packing;

namespace Divvy.Consensus.Mvcc.Export;

/// <summary>Writes the value tables of an <see cref="MvccExport"/> as they were when it began.</summary>
internal sealed class TableExport(ValueTables tables)
{
    private readonly Queue<Part> parts = new(tables.All.Select(
        table => new Part(table.Keys.Prefix, table.MoveFrom, table.History.Encode(), table.Walk([], null))));

    private Part? begun;

    public int TableCount { get; } = tables.All.Count;

    public long ValueCount { get; } = tables.ValueCount;

    /// <summary>Writes the content of one frame. True: it was the last.</summary>
    public bool Write(PackedWriter frame, int maxBytes)
    {
        var part = parts.Peek();
        frame.Bytes(part.Prefix);
        frame.Bytes(part.MoveFrom);
        if (ReferenceEquals(part, begun))
            frame.Count(0);
        else
            frame.Raw(part.Checksums);
        begun = part;

        while (part.Values.MoveNext())
        {
            frame.Bytes(part.Values.Key);
            frame.Bytes(part.Values.Value.Span);
            if (frame.Length >= maxBytes)
                return false;
        }

        parts.Dequeue();
        return parts.Count == 0;
    }

    public void Release()
    {
        while (parts.TryDequeue(out var part))
            part.Values.Release();
    }

    private sealed record Part(byte[] Prefix, byte[] MoveFrom, byte[] Checksums, PackedWalk Values);
}
