using System.Buffers.Binary;
using Divvy.Consensus.Packing;

namespace Divvy.Consensus.Mvcc;

/// <summary>Converts between the keys of a <see cref="ValueTable"/> and those under which etcd's API shows them. Both
/// have the same order.</summary>
/// <remarks>A table key is a hash (8 bytes, big endian) and a path. Its etcd key is the table's prefix, the hash as 16
/// lowercase hexadecimal digits, a slash, and the path.</remarks>
internal sealed class TableKeys(byte[] prefix)
{
    public const int HashBytes = sizeof(ulong);

    /// <summary>It leaves room for what <see cref="DueIndex"/> puts before a key.</summary>
    public const int MaxBytes = PackedLeaf.MaxKeyBytes - 16;

    private const int HashDigits = 2 * HashBytes;

    public byte[] Prefix => prefix;

    private static ReadOnlySpan<byte> Digits => "0123456789abcdef"u8;

    public static ulong HashOf(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadUInt64BigEndian(key);

    /// <summary>The length of a table key's etcd key.</summary>
    public int EtcdLengthOf(ReadOnlySpan<byte> key) => prefix.Length + HashDigits + 1 + key.Length - HashBytes;

    public byte[] ToEtcd(ReadOnlySpan<byte> key)
    {
        var etcdKey = new byte[EtcdLengthOf(key)];
        prefix.CopyTo(etcdKey, 0);
        var rest = etcdKey.AsSpan(prefix.Length);
        Convert.TryToHexStringLower(key[..HashBytes], rest, out _);
        rest[HashDigits] = (byte)'/';
        key[HashBytes..].CopyTo(rest[(HashDigits + 1)..]);
        return etcdKey;
    }

    /// <summary>Null: the table cannot hold this key.</summary>
    public byte[]? FromEtcd(ReadOnlySpan<byte> etcdKey)
    {
        if (!etcdKey.StartsWith(prefix))
            return null;
        var rest = etcdKey[prefix.Length..];
        var fits = rest.Length is > HashDigits and <= MaxBytes
            && rest[HashDigits] == '/'
            && !rest[..HashDigits].ContainsAnyExcept(Digits);
        return fits ? FirstAtOrAfter(etcdKey) : null;
    }

    /// <summary>The table keys of a range. Null: there can be none. An end of null means all from the first on.
    /// </summary>
    public (byte[] First, byte[]? End)? BoundsOf(KeyRange range)
    {
        if (range.Kind == KeyRangeKind.Single)
            return FromEtcd(range.Start.Span) is { } only ? (only, [.. only, 0]) : null;
        if (range.IsPast(prefix) || FirstAtOrAfter(range.Start.Span) is not { } first)
            return null;
        var end = range.Kind == KeyRangeKind.Interval ? FirstAtOrAfter(range.End.Span) : null;
        return end is null || first.AsSpan().SequenceCompareTo(end) < 0 ? (first, end) : null;
    }

    private static byte[]? KeyOf(UInt128 hash, ReadOnlySpan<byte> path)
    {
        if (hash > ulong.MaxValue)
            return null;
        var key = new byte[HashBytes + path.Length];
        BinaryPrimitives.WriteUInt64BigEndian(key, (ulong)hash);
        path.CopyTo(key.AsSpan(HashBytes));
        return key;
    }

    /// <summary>The lowest table key whose etcd key is not below any given bytes. Null: all are below.</summary>
    private byte[]? FirstAtOrAfter(ReadOnlySpan<byte> etcdKey)
    {
        if (!etcdKey.StartsWith(prefix))
            return etcdKey.SequenceCompareTo(prefix) < 0 ? KeyOf(0, []) : null;

        var rest = etcdKey[prefix.Length..];
        UInt128 hash = 0;
        for (var place = 0; place < HashDigits; place++)
        {
            var found = place < rest.Length ? Digits.BinarySearch(rest[place]) : ~0;
            hash = (hash << 4) + (uint)(found >= 0 ? found : ~found);

            // What is no digit is rounded up to the next one, and zeros follow.
            if (found < 0)
                return KeyOf(hash << (4 * (HashDigits - 1 - place)), []);
        }

        if (rest.Length == HashDigits || rest[HashDigits] < '/')
            return KeyOf(hash, []);
        return rest[HashDigits] == '/' ? KeyOf(hash, rest[(HashDigits + 1)..]) : KeyOf(hash + 1, []);
    }
}
