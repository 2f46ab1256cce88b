namespace Divvy.Consensus.Packing;

/// <summary>The memory of the leaves of a <see cref="PackedMap"/>: slots in large arrays, which are used without gaps.
/// </summary>
/// <remarks>The garbage collector never copies pinned arrays, and does not count them when it decides how much garbage
/// may gather. Only the newest are ever freed, so they need no compaction.</remarks>
internal sealed class LeafMemory
{
    /// <summary>A small map has an array for each leaf.</summary>
    private const int SingleSlots = 256;

    private const int SlotsPerArray = 64;

    private readonly List<ArraySegment<byte>> slots = [];

    /// <summary>The leaf in each of the first slots.</summary>
    private readonly List<PackedLeaf> users = [];

    public long Bytes => (long)slots.Count * PackedLeaf.FullBytes;

    /// <summary>Creates an empty leaf.</summary>
    public PackedLeaf Add()
    {
        if (users.Count == slots.Count)
        {
            var array = slots.Count < SingleSlots
                ? new byte[PackedLeaf.FullBytes]
                : GC.AllocateArray<byte>(PackedLeaf.FullBytes * SlotsPerArray, pinned: true);
            for (var offset = 0; offset < array.Length; offset += PackedLeaf.FullBytes)
                slots.Add(new(array, offset, PackedLeaf.FullBytes));
        }

        var leaf = new PackedLeaf(slots[users.Count]) { Slot = users.Count };
        users.Add(leaf);
        return leaf;
    }

    /// <summary>Takes a leaf's slot back. The last leaf moves into it.</summary>
    public void Remove(PackedLeaf leaf)
    {
        var last = users[^1];
        users[leaf.Slot] = last;
        users.RemoveAt(users.Count - 1);
        if (last != leaf)
        {
            last.Slot = leaf.Slot;
            last.MoveTo(slots[leaf.Slot]);
        }

        if (slots.Count > SingleSlots && slots.Count - users.Count > 2 * SlotsPerArray)
            slots.RemoveRange(slots.Count - SlotsPerArray, SlotsPerArray);
    }
}
