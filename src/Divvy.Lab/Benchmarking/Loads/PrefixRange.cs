using Divvy.Rpc.Etcd;
using Google.Protobuf;

namespace Divvy.Lab.Benchmarking.Loads;

/// <summary>Ranges of the keys that begin with a text.</summary>
internal static class PrefixRange
{
    /// <summary>All keys for an empty one.</summary>
    public static RangeRequest Of(string prefix)
    {
        if (prefix.Length == 0)
            return new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
        var key = ByteString.CopyFromUtf8(prefix);
        var end = key.ToByteArray();
        // No octet of UTF-8 is 0xff, so there is no carry.
        end[^1]++;
        return new RangeRequest { Key = key, RangeEnd = ByteString.CopyFrom(end) };
    }
}
