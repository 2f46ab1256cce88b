using System.Buffers.Binary;
using System.Text;

namespace Divvy.Consensus.Packing;

/// <summary>Encodes values for <see cref="PackedReader"/> into a span that is known to be long enough.
/// <see cref="PackedWriter"/> adds a buffer that grows.</summary>
internal ref struct SpanWriter(Span<byte> target)
{
    /// <summary>The most bytes that a varint takes.</summary>
    public const int MaxVarint = 10;

    private readonly Span<byte> target = target;

    public int Written { get; private set; }

    /// <summary>The most bytes that <see cref="Text"/> takes for this text.</summary>
    public static int TextSize(string value) => MaxVarint + Encoding.UTF8.GetByteCount(value);

    public void Byte(byte value) => target[Written++] = value;

    /// <summary>Writes a varint: seven bits in each byte, the low ones first, as in protocol buffers.</summary>
    public void Unsigned(ulong value)
    {
        while (value >= 0x80)
        {
            target[Written++] = (byte)(value | 0x80);
            value >>= 7;
        }

        target[Written++] = (byte)value;
    }

    /// <summary>Writes eight bytes in little-endian order, for IDs that would make long varints.</summary>
    public void Fixed(ulong value)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(target[Written..], value);
        Written += sizeof(ulong);
    }

    /// <summary>Writes bytes without their length.</summary>
    public void Raw(ReadOnlySpan<byte> value)
    {
        value.CopyTo(target[Written..]);
        Written += value.Length;
    }

    /// <summary>Writes UTF-8 text after its length.</summary>
    public void Text(string value)
    {
        Unsigned((ulong)Encoding.UTF8.GetByteCount(value));
        Written += Encoding.UTF8.GetBytes(value, target[Written..]);
    }
}
