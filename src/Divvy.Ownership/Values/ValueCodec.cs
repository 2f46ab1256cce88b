using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Divvy.Core.Keys;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Google.Protobuf;

namespace Divvy.Coordination.Values;

/// <summary>A value in the store: <c>hash/key/name</c> holds <c>expiry:bytes</c>. The hash comes first, so a shard is
/// one range of the store however shards are split and merged.</summary>
internal static class ValueCodec
{
    public static string PathOf(KeyedValue value) =>
        $"{KeyHash.Of(value.Key):x16}/{Escape(value.Key)}/{value.Name}";

    public static string PathOfTableKey(ReadOnlySpan<byte> tableKey) =>
        $"{BinaryPrimitives.ReadUInt64BigEndian(tableKey):x16}/{Encoding.UTF8.GetString(tableKey[sizeof(ulong)..])}";

    /// <summary>The path with its hash as 8 bytes, which is the key in <see cref="IValueTables"/>.</summary>
    public static byte[] TableKeyOf(KeyedValue value, ulong hash)
    {
        var escaped = Escape(value.Key);
        var slash = sizeof(ulong) + Encoding.UTF8.GetByteCount(escaped);
        var key = new byte[slash + 1 + Encoding.UTF8.GetByteCount(value.Name)];
        BinaryPrimitives.WriteUInt64BigEndian(key, hash);
        Encoding.UTF8.GetBytes(escaped, key.AsSpan(sizeof(ulong)));
        key[slash] = (byte)'/';
        Encoding.UTF8.GetBytes(value.Name, key.AsSpan(slash + 1));
        return key;
    }

    public static byte[] ContentOf(KeyedValue value) =>
        ValueContent.Find(value.Value.Memory, value.ExpiresMs)
        ?? ValueContent.Create(value.Value.Span, value.ExpiresMs);

    /// <summary>Stamps compare as bytes the way they do as numbers.</summary>
    public static byte[] StampOf(long generation, long sequence) =>
        Encoding.ASCII.GetBytes($"{generation:d19}/{sequence:d19}");

    /// <summary>Zero for anything that is not a stamp.</summary>
    public static ValueStamp ReadStamp(ReadOnlySpan<byte> stamp) =>
        stamp.IndexOf((byte)'/') is > 0 and var slash
        && long.TryParse(stamp[..slash], NumberStyles.None, CultureInfo.InvariantCulture, out var generation)
        && long.TryParse(stamp[(slash + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var sequence)
            ? new() { Generation = generation, Sequence = sequence }
            : new();

    /// <summary>Null: somebody else has put it there.</summary>
    public static KeyedValue? Read(string path, ReadOnlyMemory<byte> content)
    {
        var colon = content.Span.IndexOf((byte)':');
        if (path.Split('/', 3) is not [_, var key, var name] || colon < 0
            || !long.TryParse(content.Span[..colon], NumberStyles.None, CultureInfo.InvariantCulture, out var expires))
            return null;
        var value = new KeyedValue
        {
            Key = key.Replace("%2F", "/").Replace("%25", "%"),
            Name = name,
            Value = UnsafeByteOperations.UnsafeWrap(content[(colon + 1)..]),
            ExpiresMs = expires,
        };
        return PathOf(value) == path ? value : null;
    }

    private static string Escape(string key) => key.Replace("%", "%25").Replace("/", "%2F");
}
