using System.Buffers.Binary;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Recognizes a call that another version of the application has made, whose types have given the same
/// arguments other bytes (E29 in docs/design/shapes.md). Pure.</summary>
/// <remarks>A sketch has a digest of the values at each path of members. Two calls agree if their subjects do, and all
/// paths that both have. Equal types have equal paths, so nothing escapes their comparison. The stored form is the
/// subject (8 bytes), and then each path (4) with its digest (8), sorted by path and in little-endian order. An empty
/// sketch agrees with nothing, so only the call's hash counts.</remarks>
internal static class CallSketch
{
    /// <summary>A call with more paths has no sketch.</summary>
    public const int MaxPaths = 128;

    private const int SubjectBytes = sizeof(ulong);
    private const int EntryBytes = sizeof(uint) + sizeof(ulong);

    /// <param name="subject">A hash of all that identifies the call apart from its arguments.</param>
    /// <param name="digests">The digest of each path.</param>
    public static ByteString Of(ulong subject, SortedList<uint, ulong> digests)
    {
        if (digests.Count > MaxPaths)
            return ByteString.Empty;
        var bytes = new byte[SubjectBytes + (digests.Count * EntryBytes)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, subject);
        for (var index = 0; index < digests.Count; index++)
        {
            var entry = bytes.AsSpan(SubjectBytes + (index * EntryBytes));
            BinaryPrimitives.WriteUInt32LittleEndian(entry, digests.GetKeyAtIndex(index));
            BinaryPrimitives.WriteUInt64LittleEndian(entry[sizeof(uint)..], digests.GetValueAtIndex(index));
        }
        return UnsafeByteOperations.UnsafeWrap(bytes);
    }

    /// <summary>Null: the sketch is empty or damaged.</summary>
    public static ulong? SubjectOf(ByteString sketch) =>
        sketch.Length % EntryBytes == SubjectBytes ? BinaryPrimitives.ReadUInt64LittleEndian(sketch.Span) : null;

    /// <summary>Compares two calls as they were written, and then with sets and dictionaries in a fixed order. A sorted
    /// sketch is empty if it equals the other.</summary>
    public static bool Agree(ByteString first, ByteString firstSorted, ByteString second, ByteString secondSorted) =>
        Agree(first, second)
        || Agree(firstSorted.IsEmpty ? first : firstSorted, secondSorted.IsEmpty ? second : secondSorted);

    public static bool Agree(ByteString first, ByteString second)
    {
        if (SubjectOf(first) is not { } subject || subject != SubjectOf(second))
            return false;
        var left = first.Span[SubjectBytes..];
        var right = second.Span[SubjectBytes..];
        while (!left.IsEmpty && !right.IsEmpty)
        {
            var order = PathOf(left).CompareTo(PathOf(right));
            if (order == 0 && !left.StartsWith(right[..EntryBytes]))
                return false;
            left = order <= 0 ? left[EntryBytes..] : left;
            right = order >= 0 ? right[EntryBytes..] : right;
        }
        return true;
    }

    private static uint PathOf(ReadOnlySpan<byte> entry) => BinaryPrimitives.ReadUInt32LittleEndian(entry);
}
