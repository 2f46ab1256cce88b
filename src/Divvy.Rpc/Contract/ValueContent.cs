using System.Globalization;
using System.Runtime.InteropServices;

namespace Divvy.Rpc;

/// <summary>A shard's value as the servers' store holds it: <c>expiry:bytes</c>. An owner keeps a large value as the
/// end of such an array, which a store member in the same process then shares. Neither may change it.</summary>
internal static class ValueContent
{
    /// <summary>The store packs smaller values together with their keys, so there is no array to share.</summary>
    public const int MinSharedBytes = 1024;

    private const int MaxHeadBytes = 21;

    public static byte[] Create(ReadOnlySpan<byte> value, long expiresMs) =>
        [.. HeadOf(expiresMs, stackalloc byte[MaxHeadBytes]), .. value];

    /// <summary>Creates the content, unless the value is the end of it already.</summary>
    public static byte[] Of(ReadOnlyMemory<byte> value, long expiresMs) =>
        Find(value, expiresMs) ?? Create(value.Span, expiresMs);

    /// <summary>The array of which the value is the end, if that is already its content.</summary>
    public static byte[]? Find(ReadOnlyMemory<byte> value, long expiresMs) =>
        value.Length >= MinSharedBytes
        && MemoryMarshal.TryGetArray(value, out var part) && part.Offset + part.Count == part.Array!.Length
        && HeadOf(expiresMs, stackalloc byte[MaxHeadBytes]).SequenceEqual(part.Array.AsSpan(0, part.Offset))
            ? part.Array
            : null;

    /// <summary>Null: the bytes are no such content.</summary>
    public static (long ExpiresMs, ReadOnlyMemory<byte> Value)? Parse(ReadOnlyMemory<byte> content)
    {
        var colon = content.Span.IndexOf((byte)':');
        var head = content.Span[..Math.Max(0, colon)];
        return long.TryParse(head, NumberStyles.None, CultureInfo.InvariantCulture, out var expiresMs)
            ? (expiresMs, content[(colon + 1)..])
            : null;
    }

    private static Span<byte> HeadOf(long expiresMs, Span<byte> buffer)
    {
        expiresMs.TryFormat(buffer, out var length, provider: CultureInfo.InvariantCulture);
        buffer[length] = (byte)':';
        return buffer[..(length + 1)];
    }
}
