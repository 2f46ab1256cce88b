using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Divvy.Client.Hosting.StateTransfer;

/// <summary>The states of several handlers in one state transfer: a marker, then the name and the state of each, both
/// with a 32-bit length. Bytes without the marker are the state of a sole handler.</summary>
internal static class HandOverEnvelope
{
    private static ReadOnlySpan<byte> Marker => "\0divvy-handlers/1\0"u8;

    /// <summary>Null: no handler has a state.</summary>
    public static HandOver? Pack(IEnumerable<(string Name, HandOver? State)> states)
    {
        var output = new ArrayBufferWriter<byte>();
        output.Write(Marker);
        foreach (var (name, state) in states.Where(one => one.State is not null))
        {
            Write(output, Encoding.UTF8.GetBytes(name));
            Write(output, state!.State.Span);
        }
        return output.WrittenCount == Marker.Length ? null : new HandOver(output.WrittenMemory);
    }

    /// <summary>The state of one handler; null: it has none.</summary>
    /// <param name="received">What the former owner sent.</param>
    /// <param name="name">The handler's name.</param>
    /// <param name="isFirst">Whether it gets the state of a sole handler.</param>
    public static HandOver? Unpack(HandOver? received, string name, bool isFirst)
    {
        if (received is null || !received.State.Span.StartsWith(Marker))
            return isFirst ? received : null;
        var rest = received.State[Marker.Length..];
        while (TryRead(ref rest, out var owner) && TryRead(ref rest, out var state))
        {
            if (Encoding.UTF8.GetString(owner.Span) == name)
                return new HandOver(state);
        }
        return null;
    }

    private static void Write(ArrayBufferWriter<byte> output, ReadOnlySpan<byte> bytes)
    {
        BinaryPrimitives.WriteInt32LittleEndian(output.GetSpan(sizeof(int)), bytes.Length);
        output.Advance(sizeof(int));
        output.Write(bytes);
    }

    private static bool TryRead(ref ReadOnlyMemory<byte> rest, out ReadOnlyMemory<byte> bytes)
    {
        bytes = default;
        if (!BinaryPrimitives.TryReadUInt32LittleEndian(rest.Span, out var length)
            || length > rest.Length - sizeof(int))
            return false;
        bytes = rest.Slice(sizeof(int), (int)length);
        rest = rest[(sizeof(int) + bytes.Length)..];
        return true;
    }
}
