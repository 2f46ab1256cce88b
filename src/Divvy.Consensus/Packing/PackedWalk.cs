namespace Divvy.Consensus.Packing;

/// <summary>Reads entries of a <see cref="PackedMap"/> in key order, as they were when the walk began. It can pause
/// while the map changes, but its calls must be serialized with the map's.</summary>
/// <remarks>It reads the current leaves, and corrects them by the changes that it was told of. Copies of the changed
/// leaves would add a third to a table during a snapshot, because hashes spread the writes over all leaves.</remarks>
/// <param name="map">The map.</param>
/// <param name="leaves">Its leaves.</param>
/// <param name="first">The first key to include.</param>
/// <param name="end">The first key to exclude; null: there is none.</param>
internal sealed class PackedWalk(PackedMap map, List<PackedLeaf> leaves, byte[] first, byte[]? end)
{
    private byte[] key = [];

    /// <summary>The length of the last key that it has passed; -1: it has passed none.</summary>
    private int keyLength = -1;

    /// <summary>Entries ahead that were replaced or removed, as they were.</summary>
    private PackedMap? former;

    /// <summary>Keys ahead that were added.</summary>
    private PackedMap? added;

    private EntryExpander? expander;

    /// <summary>Whether <see cref="index"/> and <see cref="next"/> are the place after the last key.</summary>
    private bool isPlaced;

    private int index;
    private PackedLeaf.Position next;
    private bool isReleased;

    /// <summary>Valid until the next move.</summary>
    public ReadOnlySpan<byte> Key => key.AsSpan(0, keyLength);

    /// <summary>Valid until the next move, or the next change of the map.</summary>
    public ReadOnlyMemory<byte> Value { get; private set; }

    /// <summary>Moves to the next entry. At the end, it releases the walk and returns false.</summary>
    public bool MoveNext()
    {
        while (!isReleased)
        {
            var hasCurrent = TryPeek(out var current);
            if (TryPeek(former, out var changed) && (!hasCurrent || changed.SequenceCompareTo(current) <= 0))
            {
                if (hasCurrent && changed.SequenceEqual(current))
                    next = leaves[index].After(next);
                Pass(changed, former!.ValueAt(PackedMap.First));
                return true;
            }

            if (!hasCurrent)
                break;
            var isAdded = TryPeek(added, out var firstAdded) && firstAdded.SequenceEqual(current);
            Pass(current, leaves[index].ValueAt(next, expander));
            next = leaves[index].After(next);
            if (!isAdded)
                return true;
        }

        Release();
        return false;
    }

    /// <summary>Ends the walk early. Until its end, it keeps what is changed ahead of it.</summary>
    public void Release()
    {
        map.Forget(this);
        isReleased = true;
        former = null;
        added = null;
    }

    /// <summary>The map calls it before it sets or removes the entry at a place.</summary>
    public void NoteChange(ReadOnlySpan<byte> changed, PackedMap.Place place, bool isRemoval)
    {
        isPlaced = false;
        if (!IsAhead(changed) || IsPastEnd(changed) || former?.Find(changed).Exists == true)
            return;
        if (!place.Exists)
            (added ??= new()).Set(changed, default);
        else if (added?.Find(changed).Exists != true)
            (former ??= new()).Set(changed, map.ValueAt(place));
        else if (isRemoval)
            added.Remove(changed);
    }

    /// <summary>Finds its place after a change. Until the next change, it then needs only the leaves.</summary>
    public void FindPlace()
    {
        if (isPlaced)
            return;
        (index, next, var exists) = map.Find(keyLength < 0 ? first : Key);
        if (exists && keyLength >= 0)
            next = leaves[index].After(next);
        expander = map.Expander?.CopyUnlessLike(expander);
        isPlaced = true;
    }

    private bool IsAhead(ReadOnlySpan<byte> other) =>
        keyLength < 0 ? other.SequenceCompareTo(first) >= 0 : other.SequenceCompareTo(Key) > 0;

    private bool IsPastEnd(ReadOnlySpan<byte> other) => end is not null && other.SequenceCompareTo(end) >= 0;

    /// <summary>Finds the next key that the map has now.</summary>
    private bool TryPeek(out ReadOnlySpan<byte> found)
    {
        FindPlace();
        if (index < leaves.Count && next.Offset == leaves[index].Length)
        {
            index++;
            next = default;
        }

        found = index < leaves.Count ? leaves[index].KeyAt(next, expander) : default;
        return index < leaves.Count && !IsPastEnd(found);
    }

    /// <summary>Finds the next key among some changes, and drops the one that it has passed.</summary>
    private bool TryPeek(PackedMap? changes, out ReadOnlySpan<byte> found)
    {
        while (changes is { IsEmpty: false })
        {
            found = changes.KeyAt(PackedMap.First);
            if (IsAhead(found))
                return true;
            changes.Remove(PackedMap.First);
        }

        found = default;
        return false;
    }

    private void Pass(ReadOnlySpan<byte> passed, ReadOnlyMemory<byte> value)
    {
        if (key.Length < passed.Length)
            key = new byte[2 * passed.Length];
        passed.CopyTo(key);
        keyLength = passed.Length;
        Value = value;
    }
}
