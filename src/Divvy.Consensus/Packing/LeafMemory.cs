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

    /// <summary>Leaves that have left the map, and that no walk needs any longer.</summary>
    private readonly Stack<PackedLeaf> released = [];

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

    /// <summary>Takes a leaf's slot back, once no walk needs it. The last leaf moves into it.</summary>
    public void Remove(PackedLeaf leaf)
    {
        leaf.IsRemoved = true;
        if (leaf.Readers > 0)
            return;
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

    /// <summary>Returns a copy that takes the place of a leaf, which keeps its entries for the walks that need them.
    /// </summary>
    /// <remarks>Both have a slot, because writes during a snapshot would otherwise turn much of the map into garbage.
    /// </remarks>
    public PackedLeaf Replace(PackedLeaf leaf)
    {
        var copy = Add();
        copy.Append(leaf);
        Remove(leaf);
        return copy;
    }

    /// <summary>Notes that a walk has passed a leaf. It moves nothing, so values that were read stay valid.</summary>
    public void EndReading(PackedLeaf leaf)
    {
        if (--leaf.Readers == 0 && leaf.IsRemoved)
            released.Push(leaf);
    }

    /// <summary>Takes back the slots that only walks have kept.</summary>
    public void Collect()
    {
        while (released.TryPop(out var leaf))
            Remove(leaf);
    }
}
