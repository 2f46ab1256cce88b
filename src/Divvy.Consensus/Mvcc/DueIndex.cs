using System.Buffers.Binary;
using System.Globalization;
using Divvy.Consensus.Packing;

namespace Divvy.Consensus.Mvcc;

/// <summary>Finds the values of a <see cref="ValueTable"/> that have a time, by that time.</summary>
/// <remarks><para>An entry is the first byte of a hash, a time, and the rest of the hash. So the hashes form 256
/// buckets, and a shard reads only its own, whatever backlog other shards have. A split or merge changes nothing here.
/// </para>
/// <para>An entry has no key, which would triple its size. It counts the values with its hash and time, and a search
/// looks them up in the table.</para></remarks>
/// <param name="contents">The table's values.</param>
internal sealed class DueIndex(PackedMap contents)
{
    private const int HashOffset = 1 + sizeof(long);
    private const int EntryBytes = HashOffset + TableKeys.HashBytes - 1;
    private const int BucketShift = 56;

    private readonly PackedMap entries = new();

    /// <summary>The time with which a content of the form <c>milliseconds:bytes</c> begins. 0: it has none.</summary>
    public static long TimeOf(ReadOnlySpan<byte> content)
    {
        const int MaxDigits = 19;
        var colon = content[..Math.Min(content.Length, MaxDigits + 1)].IndexOf((byte)':');
        return colon > 0 && long.TryParse(content[..colon], NumberStyles.None, CultureInfo.InvariantCulture, out var ms)
            ? ms
            : 0;
    }

    /// <summary>Notes that the time of a key has changed. 0 stands for none.</summary>
    public void Move(ReadOnlySpan<byte> key, long formerMs, long newMs)
    {
        if (formerMs == newMs)
            return;
        if (formerMs != 0)
            Count(TableKeys.HashOf(key), formerMs, -1);
        if (newMs != 0)
            Count(TableKeys.HashOf(key), newMs, 1);
    }

    public void Clear() => entries.Clear();

    /// <summary>Finds keys by their time, the earliest first.</summary>
    /// <param name="hashes">The first and the last hash to include.</param>
    /// <param name="after">The start, which is excluded. Without a key, all keys of that time are.</param>
    /// <param name="untilMs">The last time to include.</param>
    /// <param name="count">The most keys to return.</param>
    public List<(long Ms, byte[] Key)> Find(
        (ulong First, ulong Last) hashes, (long Ms, byte[]? Key) after, long untilMs, int count)
    {
        var wanted = FindEntries(hashes, after, untilMs, count);
        List<(long Ms, byte[] Key)> found = [];
        foreach (var hash in wanted.Select(entry => entry.Hash).Distinct())
        {
            var values = contents.Walk(BytesOf(hash), hash == ulong.MaxValue ? null : BytesOf(hash + 1));
            while (values.MoveNext())
            {
                var ms = TimeOf(values.Value.Span);
                if (wanted.Contains((ms, hash)) && (ms > after.Ms || values.Key.SequenceCompareTo(after.Key) > 0))
                    found.Add((ms, values.Key.ToArray()));
            }
        }

        found.Sort(static (one, other) =>
            one.Ms != other.Ms ? one.Ms.CompareTo(other.Ms) : one.Key.AsSpan().SequenceCompareTo(other.Key));
        return found.Count > count ? found[..count] : found;
    }

    private static byte[] BytesOf(ulong hash)
    {
        var bytes = new byte[TableKeys.HashBytes];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, hash);
        return bytes;
    }

    private static Span<byte> Write(Span<byte> entry, ulong hash, ulong ms)
    {
        BinaryPrimitives.WriteUInt64BigEndian(entry[(HashOffset - 1)..], hash);
        BinaryPrimitives.WriteUInt64BigEndian(entry[1..], ms);
        entry[0] = (byte)(hash >> BucketShift);
        return entry;
    }

    private static (long Ms, ulong Hash) Read(ReadOnlySpan<byte> entry)
    {
        var rest = BinaryPrimitives.ReadUInt64BigEndian(entry[(HashOffset - 1)..]) & ((1UL << BucketShift) - 1);
        return (BinaryPrimitives.ReadInt64BigEndian(entry[1..]), ((ulong)entry[0] << BucketShift) | rest);
    }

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

    /// <summary>The earliest entries from the start on, until they stand for enough values.</summary>
    private SortedSet<(long Ms, ulong Hash)> FindEntries(
        (ulong First, ulong Last) hashes, (long Ms, byte[]? Key) after, long untilMs, int count)
    {
        var firstMs = (ulong)after.Ms + (after.Key is null ? 1UL : 0);
        var firstHash = after.Key is { Length: >= TableKeys.HashBytes } ? TableKeys.HashOf(after.Key) : 0;
        var walks = new PriorityQueue<PackedWalk, (long Ms, ulong Hash)>();
        for (var bucket = hashes.First >> BucketShift; bucket <= hashes.Last >> BucketShift; bucket++)
        {
            var lowest = bucket << BucketShift;
            var first = bucket < firstHash >> BucketShift
                ? Write(new byte[EntryBytes], lowest, firstMs + 1)
                : Write(new byte[EntryBytes], Math.Max(lowest, firstHash), firstMs);
            var end = Write(new byte[EntryBytes], lowest, (ulong)untilMs + 1);
            var walk = entries.Walk(first.ToArray(), end.ToArray());
            if (walk.MoveNext())
                walks.Enqueue(walk, Read(walk.Key));
        }

        SortedSet<(long Ms, ulong Hash)> found = [];
        while (count > 0 && walks.TryDequeue(out var earliest, out var entry))
        {
            if (entry.Hash >= hashes.First && entry.Hash <= hashes.Last)
            {
                // The keys of the first entry can all be before the start.
                count -= found.Count == 0 ? 0 : CountOf(earliest.Value);
                found.Add(entry);
            }

            if (earliest.MoveNext())
                walks.Enqueue(earliest, Read(earliest.Key));
        }

        foreach (var (unfinished, _) in walks.UnorderedItems)
            unfinished.Release();
        return found;
    }
}
