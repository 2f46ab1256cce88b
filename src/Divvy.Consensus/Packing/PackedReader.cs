using System.Buffers.Binary;
using System.Text;

namespace Divvy.Consensus.Packing;

/// <summary>Reads what <see cref="SpanWriter"/> or <see cref="PackedWriter"/> has written. The log, snapshots and the
/// peer protocol all use it.</summary>
/// <remarks>It never reads past the end, and allocates nothing before it has checked the length. Every method throws
/// <see cref="InvalidDataException"/> if the input is cut short or malformed.</remarks>
/// <param name="input">The bytes.</param>
/// <param name="damage">Begins the message of every exception, to name what is damaged.</param>
internal ref struct PackedReader(ReadOnlySpan<byte> input, string? damage = null)
{
    private ReadOnlySpan<byte> rest = input;
    private ReadOnlyMemory<byte> shared;

    public readonly bool IsAtEnd => rest.IsEmpty;

    /// <summary>Creates a reader whose <see cref="Memory"/> returns slices of the input instead of copies.</summary>
    public static PackedReader Over(ReadOnlyMemory<byte> input) => new(input.Span) { shared = input };

    public byte Byte() => Take(1)[0];

    public bool Flag() => Byte() switch
    {
        0 => false,
        1 => true,
        var other => throw Damaged($"{other} is neither true nor false"),
    };

    /// <summary>Reads a varint.</summary>
    public ulong Unsigned()
    {
        ulong value = 0;
        for (var shift = 0; shift < 64; shift += 7)
        {
            var part = Byte();
            if (shift == 63 && part > 1)
                break;
            value |= (ulong)(part & 0x7F) << shift;
            if (part < 0x80)
                return value;
        }

        throw Damaged("a number is longer than 64 bits");
    }

    /// <summary>Reads a varint that must not exceed a limit.</summary>
    public long AtMost(long limit)
    {
        var value = Unsigned();
        return value <= (ulong)limit ? (long)value : throw Damaged($"a number is {value}, at most {limit} is allowed");
    }

    /// <summary>Reads a zigzag-encoded varint.</summary>
    public long Signed()
    {
        var value = Unsigned();
        return (long)(value >> 1) ^ -(long)(value & 1);
    }

    /// <summary>Reads eight bytes in little-endian order.</summary>
    public ulong Fixed() => BinaryPrimitives.ReadUInt64LittleEndian(Take(sizeof(ulong)));

    /// <inheritdoc cref="Fixed"/>
    public long FixedSigned() => (long)Fixed();

    /// <summary>Reads how many items follow.</summary>
    /// <param name="what">Names the items in an exception.</param>
    /// <param name="smallest">The size of the smallest item, in bytes.</param>
    /// <param name="limit">The most items that are allowed.</param>
    public int Count(string what = "items", int smallest = 1, int limit = int.MaxValue)
    {
        var count = Unsigned();
        if (count > (ulong)limit)
            throw Damaged($"{count} {what}, at most {limit} are allowed");
        if (count * (ulong)smallest > (ulong)rest.Length)
            throw Damaged($"{count} {what} do not fit into {rest.Length} bytes");
        return (int)count;
    }

    /// <summary>Reads a length, and as many bytes.</summary>
    public ReadOnlySpan<byte> Bytes()
    {
        var length = Unsigned();
        if (length > (ulong)rest.Length)
            throw Damaged($"{length} bytes announced, {rest.Length} are left");
        return Take((int)length);
    }

    /// <summary>Reads a length and as many bytes, which the caller can keep.</summary>
    public ReadOnlyMemory<byte> Memory()
    {
        var bytes = Bytes();
        if (shared.IsEmpty)
            return bytes.ToArray();
        var end = shared.Length - rest.Length;
        return shared.Slice(end - bytes.Length, bytes.Length);
    }

    /// <summary>Reads a length, and UTF-8 text of at most <paramref name="limit"/> bytes.</summary>
    public string Text(int limit = int.MaxValue)
    {
        var bytes = Bytes();
        if (bytes.Length > limit)
            throw Damaged($"a text of {bytes.Length} bytes, at most {limit} are allowed");
        return Encoding.UTF8.GetString(bytes);
    }

    /// <summary>Reads bytes whose number is known.</summary>
    public ReadOnlySpan<byte> Take(long count)
    {
        if ((ulong)count > (ulong)rest.Length)
            throw CutShort(count);
        var taken = rest[..(int)count];
        rest = rest[(int)count..];
        return taken;
    }

    public ReadOnlySpan<byte> Rest() => Take(rest.Length);

    /// <summary>Throws unless everything has been read.</summary>
    public readonly void End()
    {
        if (!rest.IsEmpty)
            throw Damaged($"{rest.Length} bytes too many");
    }

    private readonly InvalidDataException CutShort(long count) =>
        Damaged($"{count} bytes expected, {rest.Length} are left");

    private readonly InvalidDataException Damaged(string what) => new(damage is null ? what : $"{damage}: {what}");
}
