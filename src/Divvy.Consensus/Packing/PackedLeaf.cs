using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Divvy.Consensus.Packing;

/// <summary>Neighboring entries of a <see cref="PackedMap"/>, in key order, in one piece of memory.</summary>
/// <remarks>An entry has a head of four bytes (22 bits for the length of the key, 10 for that of the value), the key,
/// and the value. A large value has an array of its own, which the leaf lists in the order of the entries.</remarks>
/// <param name="slot">Its memory. A leaf that outgrows it gets an array of its own.</param>
internal sealed class PackedLeaf(ArraySegment<byte> slot)
{
    /// <summary>A leaf of more than one entry is split at this size.</summary>
    public const int FullBytes = 4096;

    public const int MaxKeyBytes = (1 << (32 - ValueBits)) - 1;

    private const int HeadBytes = 4;
    private const int ValueBits = 10;
    private const int MaxCandidates = 96;

    /// <summary>The size from which a value is large. As the length in a head, it marks such a value.</summary>
    private const int Large = (1 << ValueBits) - 1;

    private ArraySegment<byte> bytes = slot;
    private List<byte[]>? largeValues;

    /// <summary>The bytes that are in use.</summary>
    public int Length { get; private set; }

    /// <summary>Its place in <see cref="LeafMemory"/>.</summary>
    public int Slot { get; set; }

    /// <summary>The bytes that an entry takes in a leaf.</summary>
    public static int SizeOf(int keyBytes, int valueBytes) =>
        HeadBytes + keyBytes + (valueBytes < Large ? valueBytes : 0);

    /// <summary>The bytes of a value that was read from a leaf, in an array that never changes.</summary>
    public static byte[] Keep(ReadOnlyMemory<byte> value) => value.Length < Large ? value.ToArray() : ArrayOf(value);

    public ReadOnlySpan<byte> KeyAt(Position position) =>
        bytes.AsSpan(position.Offset + HeadBytes, (int)(HeadAt(position) >> ValueBits));

    /// <summary>A small value is valid only until its map changes.</summary>
    public ReadOnlyMemory<byte> ValueAt(Position position)
    {
        var head = HeadAt(position);
        var length = (int)(head & Large);
        return length == Large
            ? largeValues![position.LargeValues]
            : bytes.AsMemory(position.Offset + HeadBytes + (int)(head >> ValueBits), length);
    }

    /// <summary>The key as it was given to the map.</summary>
    public ReadOnlySpan<byte> KeyAt(Position position, EntryExpander? expander) =>
        expander is null ? KeyAt(position) : expander.KeyOf(KeyAt(position));

    /// <summary>The value as it was given to the map.</summary>
    public ReadOnlyMemory<byte> ValueAt(Position position, EntryExpander? expander) =>
        expander is null ? ValueAt(position) : expander.ValueOf(KeyAt(position), ValueAt(position));

    /// <summary>Whether the leaf's first key is above a key.</summary>
    public bool BeginsAfter(ReadOnlySpan<byte> key, EntryExpander? expander) =>
        Compare(KeyAt(default), key, expander) > 0;

    public Position After(Position position)
    {
        var head = HeadAt(position);
        var length = (int)(head & Large);
        return new Position(
            position.Offset + SizeOf((int)(head >> ValueBits), length),
            position.LargeValues + (length == Large ? 1 : 0));
    }

    /// <summary>Finds where a key is, or would be.</summary>
    public bool Search(ReadOnlySpan<byte> key, EntryExpander? expander, out Position position)
    {
        Span<Position> candidates = stackalloc Position[MaxCandidates];
        position = default;
        int count;
        do
        {
            count = FindCandidates(key, candidates, ref position);
            var low = 0;
            for (var high = count; low < high;)
            {
                var middle = (low + high) >>> 1;
                var order = Compare(KeyAt(candidates[middle]), key, expander);
                if (order < 0)
                {
                    low = middle + 1;
                    continue;
                }

                position = candidates[middle];
                if (order == 0)
                    return true;
                high = middle;
            }

            if (low < count)
                return false;
        }
        while (count == MaxCandidates);
        return false;
    }

    /// <summary>Replaces a small value with one of the same size, which moves no other entry.</summary>
    public bool TryOverwrite(Position position, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var head = HeadAt(position);
        if (value.Length >= Large || value.Length != (head & Large) || !key.SequenceEqual(KeyAt(position)))
            return false;
        value.CopyTo(bytes.AsSpan(position.Offset + HeadBytes + (int)(head >> ValueBits)));
        return true;
    }

    /// <summary>Inserts an entry. A large value that is a whole array is not copied.</summary>
    public void Insert(Position position, ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value)
    {
        var size = SizeOf(key.Length, value.Length);
        if (Length + size > bytes.Count)
            MoveTo(new byte[Length + size]);
        var entry = bytes.AsSpan(position.Offset);
        entry[..(Length - position.Offset)].CopyTo(entry[size..]);
        Length += size;

        var head = ((uint)key.Length << ValueBits) | (uint)Math.Min(value.Length, Large);
        BinaryPrimitives.WriteUInt32LittleEndian(entry, head);
        key.CopyTo(entry[HeadBytes..]);
        if (value.Length < Large)
        {
            value.Span.CopyTo(entry[(HeadBytes + key.Length)..]);
            return;
        }

        largeValues ??= [];
        largeValues.Insert(position.LargeValues, ArrayOf(value));
    }

    public void Remove(Position position)
    {
        var next = After(position);
        bytes.AsSpan(next.Offset..Length).CopyTo(bytes.AsSpan(position.Offset));
        Length -= next.Offset - position.Offset;
        if (next.LargeValues > position.LargeValues)
            largeValues!.RemoveAt(position.LargeValues);
    }

    /// <summary>The first entry in the second half of the bytes, or else the last entry.</summary>
    public Position Middle()
    {
        var position = default(Position);
        while (position.Offset < Length / 2 && After(position).Offset < Length)
            position = After(position);
        return position;
    }

    /// <summary>Copies the entries of another leaf, from one of them on, behind those of this one.</summary>
    public void Append(PackedLeaf other, Position first = default)
    {
        var added = other.bytes.AsSpan(first.Offset..other.Length);
        if (Length + added.Length > bytes.Count)
            MoveTo(new byte[Length + added.Length]);
        added.CopyTo(bytes.AsSpan(Length));
        Length += added.Length;
        if (other.largeValues is not { } values)
            return;
        largeValues ??= [];
        largeValues.AddRange(CollectionsMarshal.AsSpan(values)[first.LargeValues..]);
    }

    /// <summary>Uses other memory from now on, unless the entries do not fit.</summary>
    public void MoveTo(ArraySegment<byte> memory)
    {
        if (bytes.AsSpan(0, Length).TryCopyTo(memory))
            bytes = memory;
    }

    /// <summary>Moves the first entries to the end of the leaf before this one.</summary>
    /// <param name="previous">That leaf.</param>
    /// <param name="maxBytes">The most to move. Less than <see cref="Length"/>.</param>
    public void MoveHeadTo(PackedLeaf previous, int maxBytes)
    {
        var cut = default(Position);
        for (; After(cut).Offset <= maxBytes; cut = After(cut))
            previous.Insert(new(previous.Length, previous.largeValues?.Count ?? 0), KeyAt(cut), ValueAt(cut));
        bytes.AsSpan(cut.Offset..Length).CopyTo(bytes);
        Length -= cut.Offset;
        largeValues?.RemoveRange(0, cut.LargeValues);
    }

    /// <summary>Moves the last entries to the start of the leaf after this one.</summary>
    /// <param name="next">That leaf.</param>
    /// <param name="maxBytes">The most to move. Less than <see cref="Length"/>.</param>
    public void MoveTailTo(PackedLeaf next, int maxBytes)
    {
        var cut = default(Position);
        while (Length - cut.Offset > maxBytes)
            cut = After(cut);
        var target = default(Position);
        for (var source = cut; source.Offset < Length; source = After(source))
        {
            next.Insert(target, KeyAt(source), ValueAt(source));
            target = next.After(target);
        }

        Truncate(cut);
    }

    /// <summary>Removes the entries from one of them on.</summary>
    public void Truncate(Position first)
    {
        Length = first.Offset;
        largeValues?.RemoveRange(first.LargeValues, largeValues.Count - first.LargeValues);
    }

    private static int Compare(ReadOnlySpan<byte> stored, ReadOnlySpan<byte> key, EntryExpander? expander)
    {
        if (BinaryPrimitives.TryReadUInt64BigEndian(stored, out var storedStart)
            && BinaryPrimitives.TryReadUInt64BigEndian(key, out var start) && storedStart != start)
            return storedStart.CompareTo(start);
        return (expander is null ? stored : expander.KeyOf(stored)).SequenceCompareTo(key);
    }

    /// <summary>A slice would keep the whole message alive that it came in, so it is copied.</summary>
    private static byte[] ArrayOf(ReadOnlyMemory<byte> value) =>
        MemoryMarshal.TryGetArray(value, out var part) && part.Count == part.Array!.Length
            ? part.Array
            : value.ToArray();

    /// <summary>Lists the next entries whose first bytes do not show how they compare with a key. Most differ in those,
    /// which compare as one number. Any other may have to be expanded, so few of them are compared.</summary>
    /// <param name="key">The key.</param>
    /// <param name="candidates">Gets the entries.</param>
    /// <param name="next">Where to begin, and then the entry that follows them.</param>
    private int FindCandidates(ReadOnlySpan<byte> key, Span<Position> candidates, ref Position next)
    {
        var hasStart = BinaryPrimitives.TryReadUInt64BigEndian(key, out var start);
        ReadOnlySpan<byte> entries = bytes.AsSpan(0, Length);
        var (offset, largeBefore) = next;
        var count = 0;
        while (offset < entries.Length && count < candidates.Length)
        {
            var head = BinaryPrimitives.ReadUInt32LittleEndian(entries[offset..]);
            var other = entries.Slice(offset + HeadBytes, (int)(head >> ValueBits));
            if (!BinaryPrimitives.TryReadUInt64BigEndian(other, out var otherStart) || !hasStart || otherStart == start)
                candidates[count++] = new(offset, largeBefore);
            else if (otherStart > start)
                break;
            var valueBytes = (int)(head & Large);
            offset += SizeOf(other.Length, valueBytes);
            largeBefore += valueBytes == Large ? 1 : 0;
        }

        next = new(offset, largeBefore);
        return count;
    }

    private uint HeadAt(Position position) => BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(position.Offset));

    /// <summary>The start of an entry, or the end of the leaf. The default is the first entry.</summary>
    /// <param name="Offset">The bytes before it.</param>
    /// <param name="LargeValues">The large values before it.</param>
    public readonly record struct Position(int Offset, int LargeValues);
}
