using Divvy.Consensus.Packing;

namespace Divvy.Consensus.Mvcc;

/// <summary>The values of one namespace, beside the keys of a store: ordered by hash, packed, and without history.
/// </summary>
/// <remarks><para>The table takes over the keys below a prefix that have the form of <see cref="TableKeys"/>. Reads,
/// compares, puts and deletions of etcd's API reach it, so a server that knows only that API works on it too. A value
/// has no revisions and no lease, a change of it raises no revision, and no watch hears of it.</para>
/// <para>A key is either in the table or a live key of the store, never both. <see cref="ValueCommands"/> moves those
/// that were written before the table existed. See docs/design/decisions/0013-values-have-a-table.md.</para></remarks>
internal sealed class ValueTable(byte[] prefix)
{
    /// <summary>What etcd's API shows as the revisions of every value. No change of a key has it.</summary>
    private const long ShownRevision = 1;

    /// <summary>The head of a value in its leaf, and its entry in the <see cref="DueIndex"/>.</summary>
    private const int TimedOverheadBytes = 18;

    private readonly PackedMap contents = new(new EntryCompressor());

    public TableKeys Keys { get; } = new(prefix);

    public DueIndex Due => field ??= new(contents);

    public long Count { get; private set; }

    /// <summary>What the values count against the quota. Most count as much as keys do, because the limit of a node
    /// allows for its owner's copies by the same measure. Compressed ones count their size before the compression.
    /// </summary>
    public long Bytes { get; private set; }

    /// <summary>The sum of <see cref="ChecksumOf"/> over all values.</summary>
    public uint Checksum { get; private set; }

    public ChecksumHistory History { get; } = new();

    /// <summary>The etcd key from which values have yet to be moved here. Empty: all have been.</summary>
    public byte[] MoveFrom { get; set; } = prefix;

    public bool IsComplete => MoveFrom.Length == 0;

    public uint ChecksumOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> content)
    {
        var hash = new StateHash();
        hash.Add(Keys.Prefix);
        hash.Add(key);
        hash.Add(content);
        return hash.Value;
    }

    /// <summary>Follows the changes of each operation. Those of an operation that raises no revision belong to the next
    /// one.</summary>
    public void NoteChanges(long revision) => History.Add(revision, Checksum);

    /// <summary>A value as etcd's API shows it. Null: there is none.</summary>
    public KeyRecord? Find(ReadOnlySpan<byte> key) =>
        contents.TryGet(key, out var content) ? RecordOf(key, content) : null;

    public KeyRecord RecordOf(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> content) =>
        new(new KeyHistory(Keys.ToEtcd(key)), ShownRevision)
        {
            CreateRevision = ShownRevision,
            Version = 1,
            Octets = PackedLeaf.Keep(content),
        };

    /// <inheritdoc cref="PackedMap.Walk"/>
    public PackedWalk Walk(byte[] first, byte[]? end) => contents.Walk(first, end);

    /// <inheritdoc cref="PackedMap.Visit"/>
    public void Visit(byte[] first, byte[]? end, Func<ReadOnlySpan<byte>, ReadOnlyMemory<byte>, bool> visitor) =>
        contents.Visit(first, end, visitor);

    /// <summary>Adds or replaces a value. The table can keep the array of a large one.</summary>
    public void Set(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> content)
    {
        var place = contents.Find(key);
        var former = contents.ValueAt(place);
        if (place.Exists)
            Tally(key, former, -1);
        Tally(key, content, 1);
        var timeMs = DueIndex.TimeOf(content.Span);
        Due.Move(key, place, DueIndex.TimeOf(former.Span), timeMs);

        // Most values with a time are receipts, records and timers, which are much alike and rarely read.
        contents.Set(place, key, content, mayCompress: timeMs != 0);
    }

    public void Remove(ReadOnlySpan<byte> key)
    {
        var place = contents.Find(key);
        if (!place.Exists)
            return;
        var former = contents.ValueAt(place);
        Tally(key, former, -1);
        Due.Move(key, place, DueIndex.TimeOf(former.Span), 0);
        contents.Remove(place);
    }

    /// <summary>Removes the values between two keys, and returns how many there were.</summary>
    public long Remove(byte[] first, byte[]? end)
    {
        var before = Count;
        if (end is null && first.Length == TableKeys.HashBytes && TableKeys.HashOf(first) == 0)
        {
            contents.Clear();
            Due.Clear();
            Count = 0;
            Bytes = 0;
            Checksum = 0;
        }

        var walk = contents.Walk(first, end);
        while (walk.MoveNext())
            Remove(walk.Key);
        return before - Count;
    }

    private void Tally(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> content, int sign)
    {
        Count += sign;
        var isCompact = key.Length + content.Length <= EntryCompressor.MaxBytes && DueIndex.TimeOf(content.Span) != 0;
        var otherBytes = isCompact ? key.Length + TimedOverheadBytes : Keys.EtcdLengthOf(key) + KeyRecord.OverheadBytes;
        Bytes += sign * (content.Length + otherBytes);
        Checksum = unchecked(Checksum + ((uint)sign * ChecksumOf(key, content.Span)));
    }
}
