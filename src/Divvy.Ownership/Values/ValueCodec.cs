using System.Globalization;
using System.Text.Unicode;
using Divvy.Core.Keys;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Google.Protobuf;

namespace Divvy.Ownership.Values;

/// <summary>A value in the store: <c>hash/key/name</c> holds <c>expiry:bytes</c>. The hash comes first, so a shard is
/// one range of the store however shards are split and merged.</summary>
internal static class ValueCodec
{
    public const int StampBytes = 39;

    public static string PathOf(KeyedValue value) => $"{PathOfKey(value.Key)}/{value.Name}";

    public static string PathOfKey(string key) => $"{KeyHash.Of(key):x16}/{TableKey.Escape(key)}";

    public static byte[] ContentOf(KeyedValue value) => ValueContent.Of(value.Value.Memory, value.ExpiresMs);

    /// <summary>Stamps compare as bytes the way they do as numbers.</summary>
    public static byte[] StampOf(long generation, long sequence)
    {
        var stamp = new byte[StampBytes];
        Utf8.TryWrite(stamp, CultureInfo.InvariantCulture, $"{generation:d19}/{sequence:d19}", out _);
        return stamp;
    }

    /// <summary>Encodes the batch of an owner in another process.</summary>
    public static TableBatch BatchOf(WriteValuesRequest request)
    {
        var rows = new (ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte>? Content)[request.Changes.Count];
        for (var index = 0; index < rows.Length; index++)
        {
            var change = request.Changes[index];
            rows[index].Key = TableKey.Of(KeyHash.Of(change.Key), change.Key, change.Name);
            if (change.HasValue)
                rows[index].Content = ContentOf(change);
        }

        return new(request.Namespace, request.Shard, request.Generation, request.Sequence, rows);
    }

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
        if (path.Split('/', 3) is not [_, var key, var name] || ValueContent.Parse(content) is not var (expires, bytes))
            return null;
        var value = new KeyedValue
        {
            Key = TableKey.Unescape(key),
            Name = name,
            Value = UnsafeByteOperations.UnsafeWrap(bytes),
            ExpiresMs = expires,
        };
        return PathOf(value) == path ? value : null;
    }
}
