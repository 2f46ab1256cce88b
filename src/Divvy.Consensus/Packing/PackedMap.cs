using System.Runtime.InteropServices;

namespace Divvy.Consensus.Packing;

/// <summary>An ordered map from bytes to bytes that has no object for a small entry. Not thread-safe.</summary>
/// <remarks>Entries are changed in place, so a write leaves no garbage. A <see cref="PackedWalk"/> reads the map as it
/// was when the walk began, so each change is first reported to the open walks.</remarks>
/// <param name="compressor">Null: entries are stored as they are.</param>
internal sealed class PackedMap(EntryCompressor? compressor = null)
{
    /// <summary>The least that is worth moving into a neighbor.</summary>
    private const int MinSharedBytes = PackedLeaf.FullBytes / 48;

    /// <summary>So many neighbors become one less if their entries then fit.</summary>
    private const int RepackedLeaves = 6;

    /// <summary>How far they are filled. The rest keeps the next additions from splitting them again.</summary>
    private const int RepackedBytes = PackedLeaf.FullBytes * 85 / 100;

    private readonly List<PackedWalk> walks = [];

    /// <summary>In key order. None is empty.</summary>
    private List<PackedLeaf> leaves = [];

    private LeafMemory memory = new();

    /// <summary>The result of the last search, which the next one often repeats.</summary>
    private int lastIndex;

    /// <summary>The place of the lowest key, unless the map is empty.</summary>
    public static Place First => new(0, default, Exists: true);

    public bool IsEmpty => leaves.Count == 0;

    /// <summary>The memory of the leaves, without large values.</summary>
    public long Bytes => memory.Bytes;

    public EntryExpander? Expander => compressor?.Expander;

    /// <summary>Finds a value, which is valid until the next read or change.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        var place = Find(key);
        value = ValueAt(place);
        return place.Exists;
    }

    /// <summary>Finds where a key is, or would be, so that reading and changing it needs one search.</summary>
    public Place Find(ReadOnlySpan<byte> key)
    {
        if (leaves.Count == 0)
            return default;
        var index = IndexOf(key);
        var exists = leaves[index].Search(key, Expander, out var position);
        return new(index, position, exists);
    }

    /// <summary>The key of an entry that exists. It is valid until the next read of a key, or change.</summary>
    public ReadOnlySpan<byte> KeyAt(Place place) => leaves[place.Leaf].KeyAt(place.Position, Expander);

    /// <summary>Empty if the key does not exist.</summary>
    public ReadOnlyMemory<byte> ValueAt(Place place) =>
        place.Exists ? leaves[place.Leaf].ValueAt(place.Position, Expander) : default;

    /// <summary>Whether the keys around a place that have the same first eight bytes fill more than a leaf.</summary>
    public bool IsCrowded(Place place, ReadOnlySpan<byte> key)
    {
        const int Distance = 2;
        var start = key[..EntryCompressor.PlainKeyBytes];
        return (place.Leaf >= Distance && leaves[place.Leaf - Distance].KeyAt(default).StartsWith(start))
            || (place.Leaf + Distance < leaves.Count && leaves[place.Leaf + Distance].KeyAt(default).StartsWith(start));
    }

    /// <summary>Adds or replaces an entry. The map can keep the array of a large value.</summary>
    public void Set(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value) => Set(Find(key), key, value);

    /// <summary>The same for a key that was just searched for.</summary>
    public void Set(Place place, ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value, bool mayCompress = true)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(key.Length, PackedLeaf.MaxKeyBytes);
        foreach (var walk in walks)
            walk.NoteChange(key, place, isRemoval: false);
        if (leaves.Count == 0)
            leaves.Add(memory.Add());
        var (index, position, exists) = place;
        var leaf = leaves[index];
        var storedKey = key;
        if (compressor is not null)
        {
            var stored = compressor.Add(key, value, mayCompress);
            storedKey = stored.Key.Span;
            value = stored.Value;
            if (exists)
                compressor.Remove(leaf.KeyAt(position));
        }

        if (exists && leaf.TryOverwrite(position, storedKey, value.Span))
            return;
        if (exists)
            leaf.Remove(position);

        var size = PackedLeaf.SizeOf(storedKey.Length, value.Length);
        if (leaf.Length > 0 && leaf.Length + size > PackedLeaf.FullBytes && TryShare(index))
        {
            index = IndexOf(key);
            leaf = leaves[index];
            leaf.Search(key, Expander, out position);
        }

        if (leaf.Length > 0 && leaf.Length + size > PackedLeaf.FullBytes)
        {
            leaf = Split(index, position);
            leaf.Search(key, Expander, out position);
        }

        leaf.Insert(position, storedKey, value);
    }

    public void Remove(ReadOnlySpan<byte> key) => Remove(Find(key));

    public void Remove(Place place)
    {
        var (index, position, exists) = place;
        if (!exists)
            return;

        foreach (var walk in walks)
            walk.NoteChange(KeyAt(place), place, isRemoval: true);
        var leaf = leaves[index];
        compressor?.Remove(leaf.KeyAt(position));
        leaf.Remove(position);
        if (leaf.Length == 0)
            RemoveLeaf(index);
        else if (!TryMerge(index) && !TryMerge(index - 1))
            Repack(Math.Min(Math.Max(0, index - (RepackedLeaves / 2)), leaves.Count - RepackedLeaves));
    }

    public void Clear()
    {
        // The walks keep the leaves, which no longer change.
        foreach (var walk in walks)
            walk.FindPlace();
        walks.Clear();
        leaves = [];
        compressor?.Clear();
        memory = new();
    }

    /// <summary>Reads like a <see cref="Walk"/> without a pause, until the visitor returns false. The visitor must not
    /// use the map.</summary>
    public void Visit(byte[] first, byte[]? end, Func<ReadOnlySpan<byte>, ReadOnlyMemory<byte>, bool> visitor)
    {
        var start = leaves.Count == 0 ? 0 : IndexOf(first);
        for (var index = start; index < leaves.Count; index++)
        {
            var leaf = leaves[index];
            var position = default(PackedLeaf.Position);
            if (index == start)
                leaf.Search(first, Expander, out position);
            for (; position.Offset < leaf.Length; position = leaf.After(position))
            {
                var key = leaf.KeyAt(position, Expander);
                var isPastEnd = end is not null && key.SequenceCompareTo(end) >= 0;
                if (isPastEnd || !visitor(key, leaf.ValueAt(position, Expander)))
                    return;
            }
        }
    }

    /// <summary>Begins to read the entries from one key up to another, which it excludes. Null: to the end.</summary>
    public PackedWalk Walk(byte[] first, byte[]? end)
    {
        var walk = new PackedWalk(this, leaves, first, end);
        walks.Add(walk);
        return walk;
    }

    /// <summary>Stops telling a walk of changes.</summary>
    public void Forget(PackedWalk walk) => walks.Remove(walk);

    /// <summary>The last leaf that begins at or before the key, or else the first.</summary>
    private int IndexOf(ReadOnlySpan<byte> key)
    {
        var isRepeated = lastIndex + 1 < leaves.Count
            && !leaves[lastIndex].BeginsAfter(key, Expander)
            && leaves[lastIndex + 1].BeginsAfter(key, Expander);
        if (isRepeated)
            return lastIndex;
        var low = 1;
        var high = leaves.Count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (!leaves[middle].BeginsAfter(key, Expander))
                low = middle + 1;
            else
                high = middle;
        }

        lastIndex = low - 1;
        return lastIndex;
    }

    private void RemoveLeaf(int index)
    {
        memory.Remove(leaves[index]);
        leaves.RemoveAt(index);
    }

    /// <summary>Moves entries into a neighbor that has room. Splits alone would leave a third of the memory unused.
    /// </summary>
    private bool TryShare(int index)
    {
        var leaf = leaves[index];
        var forLeft = index > 0 ? (leaf.Length - leaves[index - 1].Length) / 2 : 0;
        var forRight = index + 1 < leaves.Count ? (leaf.Length - leaves[index + 1].Length) / 2 : 0;
        if (Math.Max(forLeft, forRight) < MinSharedBytes || leaf.Length > PackedLeaf.FullBytes)
            return false;
        if (forLeft >= forRight)
            leaf.MoveHeadTo(leaves[index - 1], forLeft);
        else
            leaf.MoveTailTo(leaves[index + 1], forRight);
        return true;
    }

    /// <summary>Splits a leaf, and returns the part that takes a new entry. Only that part can be empty.</summary>
    private PackedLeaf Split(int index, PackedLeaf.Position insertion)
    {
        var left = leaves[index];

        // Keys that arrive in order leave full leaves behind.
        var isAtEnd = insertion.Offset == left.Length;
        var middle = left.Middle();
        var cut = (isAtEnd && index == leaves.Count - 1) || middle.Offset == 0 ? insertion : middle;

        var right = memory.Add();
        right.Append(left, cut);
        left.Truncate(cut);
        leaves.Insert(index + 1, right);
        return isAtEnd || insertion.Offset > cut.Offset ? right : left;
    }

    /// <summary>Merges a leaf with the next if they are small, so that deletions give memory back.</summary>
    private bool TryMerge(int index)
    {
        if (index < 0 || index + 1 >= leaves.Count
            || leaves[index].Length + leaves[index + 1].Length > PackedLeaf.FullBytes / 2)
            return false;
        leaves[index].Append(leaves[index + 1]);
        RemoveLeaf(index + 1);
        return true;
    }

    /// <summary>Frees one of several leaves, so that scattered deletions give memory back too.</summary>
    private void Repack(int first)
    {
        if (first < 0)
            return;
        var bytes = 0;
        foreach (var leaf in CollectionsMarshal.AsSpan(leaves).Slice(first, RepackedLeaves))
            bytes += leaf.Length;
        if (bytes > (RepackedLeaves - 1) * RepackedBytes)
            return;
        for (var index = first; index < first + RepackedLeaves - 1; index++)
        {
            var next = leaves[index + 1];
            if (leaves[index].Length + next.Length <= PackedLeaf.FullBytes)
            {
                leaves[index].Append(next);
                RemoveLeaf(index + 1);
                return;
            }

            var room = RepackedBytes - leaves[index].Length;
            if (room >= MinSharedBytes)
                leaves[index + 1].MoveHeadTo(leaves[index], room);
        }
    }

    /// <summary>The result of a search, which is valid until the next change.</summary>
    public readonly record struct Place(int Leaf, PackedLeaf.Position Position, bool Exists);
}
