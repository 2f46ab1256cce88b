using System.Buffers.Binary;
using System.Globalization;
using Divvy.Consensus.Packing;

namespace Divvy.Consensus.Mvcc;

/// <summary>The keys of a <see cref="ValueTable"/> whose values have a time, by that time.</summary>
/// <remarks>An entry is the first byte of the key's hash, the time, and the key. So the hashes form 256 buckets, and a
/// shard reads only its own, whatever backlog other shards have. A split or merge changes nothing here.</remarks>
internal sealed class DueIndex
{
    private const int KeyOffset = 1 + sizeof(long);
    private const int BucketShift = 56;

    private static readonly Comparer<PackedWalk> byTime =
        Comparer<PackedWalk>.Create(static (one, other) => one.Key[1..].SequenceCompareTo(other.Key[1..]));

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
            entries.Remove(EntryOf(key[0], (ulong)formerMs, key));
        if (newMs != 0)
            entries.Set(EntryOf(key[0], (ulong)newMs, key), default);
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
        var walks = new PriorityQueue<PackedWalk, PackedWalk>(byTime);
        for (var bucket = hashes.First >> BucketShift; bucket <= hashes.Last >> BucketShift; bucket++)
        {
            var first = after.Key is null
                ? EntryOf((byte)bucket, (ulong)after.Ms + 1, [])
                : EntryOf((byte)bucket, (ulong)after.Ms, [.. after.Key, 0]);
            var walk = entries.Walk(first, EntryOf((byte)bucket, (ulong)untilMs + 1, []));
            if (walk.MoveNext())
                walks.Enqueue(walk, walk);
        }

        List<(long, byte[])> found = [];
        while (found.Count < count && walks.TryDequeue(out var earliest, out _))
        {
            var key = earliest.Key[KeyOffset..];
            var hash = TableKeys.HashOf(key);
            if (hash >= hashes.First && hash <= hashes.Last)
                found.Add((BinaryPrimitives.ReadInt64BigEndian(earliest.Key[1..]), key.ToArray()));
            if (earliest.MoveNext())
                walks.Enqueue(earliest, earliest);
        }

        foreach (var (unfinished, _) in walks.UnorderedItems)
            unfinished.Release();
        return found;
    }

    private static byte[] EntryOf(byte bucket, ulong ms, ReadOnlySpan<byte> key)
    {
        var entry = new byte[KeyOffset + key.Length];
        entry[0] = bucket;
        BinaryPrimitives.WriteUInt64BigEndian(entry.AsSpan(1), ms);
        key.CopyTo(entry.AsSpan(KeyOffset));
        return entry;
    }
}
