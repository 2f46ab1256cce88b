namespace Divvy.Consensus.Packing;

/// <summary>Reads entries of a <see cref="PackedMap"/> in key order, as they were when the walk began. It can pause
/// while the map changes, but its calls must be serialized with the map's.</summary>
internal sealed class PackedWalk
{
    private readonly LeafMemory memory;
    private readonly PackedLeaf[] leaves;
    private readonly byte[]? end;
    private readonly EntryExpander? expander;
    private int index;
    private PackedLeaf.Position current;
    private PackedLeaf.Position next;

    public PackedWalk(LeafMemory memory, PackedLeaf[] leaves, byte[] first, byte[]? end, EntryExpander? expander)
    {
        this.memory = memory;
        this.leaves = leaves;
        this.end = end;
        this.expander = expander;
        foreach (var leaf in leaves)
            leaf.Readers++;
        if (leaves.Length > 0)
            leaves[0].Search(first, expander, out next);
    }

    /// <summary>Valid until the next move, or the next change of the map.</summary>
    public ReadOnlySpan<byte> Key => leaves[index].KeyAt(current, expander);

    /// <inheritdoc cref="Key"/>
    public ReadOnlyMemory<byte> Value => leaves[index].ValueAt(current, expander);

    /// <summary>Moves to the next entry. At the end, it releases the walk and returns false.</summary>
    public bool MoveNext()
    {
        while (index < leaves.Length && next.Offset == leaves[index].Length)
        {
            LeaveLeaf();
            next = default;
        }

        if (index == leaves.Length)
            return false;
        current = next;
        next = leaves[index].After(current);
        if (end is null || Key.SequenceCompareTo(end) < 0)
            return true;
        Release();
        return false;
    }

    /// <summary>Ends the walk early. Until its end, the map keeps the leaves that it has yet to read.</summary>
    public void Release()
    {
        while (index < leaves.Length)
            LeaveLeaf();
    }

    private void LeaveLeaf()
    {
        memory.EndReading(leaves[index]);
        leaves[index++] = null!;
    }
}
