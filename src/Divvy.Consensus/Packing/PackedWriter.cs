using System.Numerics;

namespace Divvy.Consensus.Packing;

/// <summary>Encodes values as <see cref="SpanWriter"/> does, into a buffer that grows. It can be cleared and reused.
/// Not thread-safe.</summary>
internal sealed class PackedWriter(int capacity = 256)
{
    private byte[] buffer = new byte[capacity];

    public int Length { get; private set; }

    /// <summary>The bytes so far. They are valid until the next write.</summary>
    public Memory<byte> Written => buffer.AsMemory(0, Length);

    public void Clear() => Length = 0;

    public byte[] ToArray() => Written.ToArray();

    public void Byte(byte value)
    {
        Reserve(1).Byte(value);
        Length++;
    }

    public void Flag(bool value) => Byte(value ? (byte)1 : (byte)0);

    /// <inheritdoc cref="SpanWriter.Unsigned"/>
    public void Unsigned(ulong value)
    {
        var writer = Reserve(SpanWriter.MaxVarint);
        writer.Unsigned(value);
        Length += writer.Written;
    }

    /// <summary>Writes a zigzag-encoded varint.</summary>
    public void Signed(long value) => Unsigned((ulong)((value << 1) ^ (value >> 63)));

    /// <summary>Writes a number that is not negative as a varint.</summary>
    public void Count(long value) => Unsigned((ulong)value);

    /// <inheritdoc cref="SpanWriter.Fixed"/>
    public void Fixed(ulong value)
    {
        Reserve(sizeof(ulong)).Fixed(value);
        Length += sizeof(ulong);
    }

    /// <inheritdoc cref="SpanWriter.Fixed"/>
    public void FixedSigned(long value) => Fixed((ulong)value);

    /// <inheritdoc cref="SpanWriter.Raw"/>
    public void Raw(ReadOnlySpan<byte> value)
    {
        Reserve(value.Length).Raw(value);
        Length += value.Length;
    }

    /// <summary>Writes bytes after their length.</summary>
    public void Bytes(ReadOnlySpan<byte> value)
    {
        Count(value.Length);
        Raw(value);
    }

    /// <inheritdoc cref="SpanWriter.Text"/>
    public void Text(string value)
    {
        var writer = Reserve(SpanWriter.TextSize(value));
        writer.Text(value);
        Length += writer.Written;
    }

    private SpanWriter Reserve(int size)
    {
        if (Length + size > buffer.Length)
            Array.Resize(ref buffer, (int)BitOperations.RoundUpToPowerOf2((uint)(Length + size)));
        return new SpanWriter(buffer.AsSpan(Length));
    }
}
