using System.Buffers.Binary;
using System.Globalization;
using Divvy.Consensus.Packing;

namespace Divvy.Consensus.Mvcc;

/// <summary>Finds the values of a <see cref="ValueTable"/> that have a time, by that time.</summary>
/// <remarks><para>An entry has no key, which would multiply its size. It counts the values with one time in one
/// <em>cell</em>, which is the first three bytes of a hash, and a search looks them up in the table. But
/// a key can have a million values, so one that is added to a crowded hash gets an entry with its key.</para>
/// <para>An entry is the first byte of its cell, the time, and the rest of the cell. So the hashes form 256 buckets,
/// and a shard reads only its own, whatever backlog other shards have. A split or merge changes nothing here.</para>
/// </remarks>
/// <param name="contents">The table's values.</param>
internal sealed class DueIndex(PackedMap contents)
{
    private const int BucketShift = 56;
    private const int CellShift = 40;

    /// <summary>The bits in which the hashes of a cell differ.</summary>
    private const ulong InCell = (1UL << CellShift) - 1;

    /// <summary>A time takes six bytes. From this one on, it is followed by the whole number.</summary>
    private const ulong LongTime = (1UL << 48) - 1;

    private const int ShortEntryBytes = 1 + sizeof(ulong);
    private const int EntryBytes = ShortEntryBytes + sizeof(ulong);
    private const int CellBytes = 3;

    private readonly PackedMap entries = new();

    /// <summary>The entries of single values. Each is followed by the rest of its key.</summary>
    private readonly PackedMap named = new(new EntryCompressor());

    /// <summary>The time with which a content of the form <c>milliseconds:bytes</c> begins. 0: it has none.</summary>
    public static long TimeOf(ReadOnlySpan<byte> content)
    {
        const int MaxDigits = 19;
        var colon = content[..Math.Min(content.Length, MaxDigits + 1)].IndexOf((byte)':');
        return colon > 0 && long.TryParse(content[..colon], NumberStyles.None, CultureInfo.InvariantCulture, out var ms)
            ? ms
            : 0;
    }

    /// <summary>Notes that the time of a key has changed.</summary>
    /// <param name="key">The key.</param>
    /// <param name="place">Its place in the table.</param>
    /// <param name="formerMs">Its former time; 0: it had none.</param>
    /// <param name="newMs">Its new time; 0: it has none.</param>
    public void Move(ReadOnlySpan<byte> key, PackedMap.Place place, long formerMs, long newMs)
    {
        const int MaxStackBytes = 256;
        if (formerMs == newMs)
            return;
        var length = EntryBytes + key.Length;
        var buffer = length <= MaxStackBytes ? stackalloc byte[length] : new byte[length];
        if (formerMs != 0)
        {
            var entry = named.IsEmpty ? default : named.Find(WriteNamed(buffer, key, formerMs));
            if (entry.Exists)
                named.Remove(entry);
            else
                Count(TableKeys.HashOf(key), formerMs, -1);
        }

        if (newMs == 0)
            return;
        if (contents.IsCrowded(place, key) && length <= PackedLeaf.MaxKeyBytes)
            named.Set(WriteNamed(buffer, key, newMs), default);
        else
            Count(TableKeys.HashOf(key), newMs, 1);
    }

    public void Clear()
    {
        entries.Clear();
        named.Clear();
    }

    /// <summary>Finds keys by their time, the earliest first.</summary>
    /// <param name="hashes">The first and the last hash to include.</param>
    /// <param name="after">The start, which is excluded. Without a key, all keys of that time are.</param>
    /// <param name="untilMs">The last time to include.</param>
    /// <param name="count">The most keys to return.</param>
    public List<(long Ms, byte[] Key)> Find(
        (ulong First, ulong Last) hashes, (long Ms, byte[]? Key) after, long untilMs, int count)
    {
        List<(long Ms, byte[] Key)> found = [];
        var wanted = FindEntries(hashes, after, untilMs, count, found);
        foreach (var cell in wanted.Select(entry => entry.Cell).Distinct())
        {
            var first = Math.Max(cell, hashes.First);
            var last = Math.Min(cell + InCell, hashes.Last);
            contents.Visit(BytesOf(first), last == ulong.MaxValue ? null : BytesOf(last + 1), (key, content) =>
            {
                var ms = TimeOf(content.Span);
                if (wanted.Contains((ms, cell)) && IsAfter(ms, key, after))
                    found.Add((ms, key.ToArray()));
                return true;
            });
        }

        found.Sort(static (one, other) =>
            one.Ms != other.Ms ? one.Ms.CompareTo(other.Ms) : one.Key.AsSpan().SequenceCompareTo(other.Key));
        return found.Count > count ? found[..count] : found;
    }

    private static bool IsAfter(long ms, ReadOnlySpan<byte> key, (long Ms, byte[]? Key) start) =>
        ms > start.Ms || key.SequenceCompareTo(start.Key) > 0;

    private static byte[] BytesOf(ulong hash)
    {
        var bytes = new byte[TableKeys.HashBytes];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, hash);
        return bytes;
    }

    private static Span<byte> Write(Span<byte> buffer, ulong hash, ulong ms)
    {
        var entry = buffer[..(ms < LongTime ? ShortEntryBytes : EntryBytes)];
        entry[0] = (byte)(hash >> BucketShift);
        BinaryPrimitives.WriteUInt64BigEndian(entry[1..], Math.Min(ms, LongTime) << 16);
        if (ms >= LongTime)
            BinaryPrimitives.WriteUInt64BigEndian(entry[^(sizeof(ulong) + sizeof(ushort))..], ms);
        BinaryPrimitives.WriteUInt16BigEndian(entry[^sizeof(ushort)..], (ushort)(hash >> CellShift));
        return entry;
    }

    private static Span<byte> WriteNamed(Span<byte> buffer, ReadOnlySpan<byte> key, long ms)
    {
        var head = Write(buffer, TableKeys.HashOf(key), (ulong)ms).Length;
        key[CellBytes..].CopyTo(buffer[head..]);
        return buffer[..(head + key.Length - CellBytes)];
    }

    /// <summary>The part of an entry that precedes the rest of its key.</summary>
    private static ReadOnlySpan<byte> HeadOf(ReadOnlySpan<byte> entry) =>
        entry[..(BinaryPrimitives.ReadUInt64BigEndian(entry[1..]) >> 16 < LongTime ? ShortEntryBytes : EntryBytes)];

    /// <summary>A cell is named by its lowest hash. Of its entries with one time, the counted one comes first.
    /// </summary>
    private static (long Ms, ulong Cell, bool IsNamed) Read(ReadOnlySpan<byte> entry)
    {
        var head = HeadOf(entry);
        var ms = head.Length == ShortEntryBytes
            ? BinaryPrimitives.ReadUInt64BigEndian(head[1..]) >> 16
            : BinaryPrimitives.ReadUInt64BigEndian(head[^(sizeof(ulong) + sizeof(ushort))..]);
        ulong rest = BinaryPrimitives.ReadUInt16BigEndian(head[^sizeof(ushort)..]);
        return ((long)ms, ((ulong)head[0] << BucketShift) | (rest << CellShift), entry.Length > head.Length);
    }

    private static byte[] KeyOf(ReadOnlySpan<byte> entry) =>
        [entry[0], .. entry[(HeadOf(entry).Length - sizeof(ushort))..]];

    /// <summary>An entry without a value counts one.</summary>
    private static int CountOf(ReadOnlyMemory<byte> stored) => stored.IsEmpty ? 1 : BitConverter.ToInt32(stored.Span);

    private void Count(ulong hash, long ms, int change)
    {
        var entry = Write(stackalloc byte[EntryBytes], hash, (ulong)ms);
        var count = change;
        var place = entries.Find(entry);
        if (place.Exists)
            count += CountOf(entries.ValueAt(place));
        if (count == 0)
            entries.Remove(place);
        else
            entries.Set(place, entry, count == 1 ? default : BitConverter.GetBytes(count));
    }

    /// <summary>The earliest counted entries from the start on, until they and the named ones stand for enough values.
    /// It adds the keys of the named ones to a list, unless a counted entry has their time and cell.</summary>
    private HashSet<(long Ms, ulong Cell)> FindEntries(
        (ulong First, ulong Last) hashes, (long Ms, byte[]? Key) after, long untilMs, int count,
        List<(long Ms, byte[] Key)> keys)
    {
        var walks = BeginWalks(hashes, after, untilMs);
        HashSet<(long Ms, ulong Cell)> found = [];
        while (count > 0 && walks.TryDequeue(out var earliest, out var entry))
        {
            if (entry.IsNamed)
            {
                var key = KeyOf(earliest.Key);
                var hash = TableKeys.HashOf(key);
                var isWanted = hash >= hashes.First && hash <= hashes.Last && IsAfter(entry.Ms, key, after);
                count -= isWanted ? 1 : 0;
                if (isWanted && !found.Contains((entry.Ms, entry.Cell)))
                    keys.Add((entry.Ms, key));
            }
            else if (entry.Cell + InCell >= hashes.First && entry.Cell <= hashes.Last)
            {
                // The keys of the first entry can all be before the start, and those of a cut cell outside the range.
                var isCut = entry.Cell < hashes.First || entry.Cell + InCell > hashes.Last;
                count -= found.Count == 0 || isCut ? 0 : CountOf(earliest.Value);
                found.Add((entry.Ms, entry.Cell));
            }

            if (earliest.MoveNext())
                walks.Enqueue(earliest, Read(earliest.Key));
        }

        foreach (var (unfinished, _) in walks.UnorderedItems)
            unfinished.Release();
        return found;
    }

    /// <summary>Begins to read each bucket of both maps.</summary>
    private PriorityQueue<PackedWalk, (long Ms, ulong Cell, bool IsNamed)> BeginWalks(
        (ulong First, ulong Last) hashes, (long Ms, byte[]? Key) after, long untilMs)
    {
        var firstMs = (ulong)after.Ms + (after.Key is null ? 1UL : 0);
        var firstKey = after.Key is { Length: >= TableKeys.HashBytes } ? after.Key : null;
        var firstHash = firstKey is null ? 0 : TableKeys.HashOf(firstKey);
        var walks = new PriorityQueue<PackedWalk, (long Ms, ulong Cell, bool IsNamed)>();
        Span<byte> buffer = stackalloc byte[EntryBytes];
        for (var bucket = hashes.First >> BucketShift; bucket <= hashes.Last >> BucketShift; bucket++)
        {
            var lowest = bucket << BucketShift;
            var first = bucket < firstHash >> BucketShift
                ? Write(buffer, lowest, firstMs + 1).ToArray()
                : Write(buffer, Math.Max(lowest, firstHash), firstMs).ToArray();
            var end = Write(buffer, lowest, (ulong)untilMs + 1).ToArray();
            Begin(entries, first, end);
            var hasFirstKey = firstKey is not null && bucket == firstHash >> BucketShift;
            Begin(named, hasFirstKey ? [.. first, .. firstKey.AsSpan(CellBytes)] : first, end);
        }

        return walks;

        void Begin(PackedMap map, byte[] first, byte[] end)
        {
            if (!map.IsEmpty && map.Walk(first, end) is var walk && walk.MoveNext())
                walks.Enqueue(walk, Read(walk.Key));
        }
    }
}
