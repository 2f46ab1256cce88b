using System.Buffers.Binary;

namespace Divvy.Store.Recovery.EtcdSnapshots;

/// <summary>What etcd 3.4 to 3.6 keeps in its bbolt file. Numbers outside protobuf messages are big endian.</summary>
internal static class EtcdSchema
{
    /// <summary><c>mvccpb.KeyValue</c> by <see cref="RevisionKey"/>. That of a deletion has only its key.</summary>
    public const string Keys = "key";

    /// <summary>By id: id (field 1), TTL (2) and remaining TTL (3).</summary>
    public const string Leases = "lease";

    /// <summary>By name: name (field 1), bcrypt hash (2), roles (3) and <c>authpb.UserAddOptions</c> (4).</summary>
    public const string Users = "authUsers";

    /// <summary>By name: name (field 1) and <c>authpb.Permission</c> (2).</summary>
    public const string Roles = "authRoles";

    /// <summary>By id: JSON with the member's name.</summary>
    public const string Members = "members";

    public const string Auth = "auth";
    public const string AuthEnabled = "authEnabled";
    public const string AuthRevision = "authRevision";

    public const string Meta = "meta";
    public const string ScheduledCompaction = "scheduledCompactRev";
    public const string FinishedCompaction = "finishedCompactRev";
    public const string AppliedIndex = "consistent_index";
    public const string Term = "term";
    public const string StorageVersion = "storageVersion";

    private const int RevisionBytes = 17;

    /// <summary>The buckets that a restore fills or leaves empty.</summary>
    public static readonly IReadOnlyList<string> Others = ["alarm", "cluster", Members, "members_removed"];

    /// <summary>The revision, <c>_</c>, the place within the revision, and <c>t</c> for a deletion.</summary>
    public static byte[] RevisionKey(long revision, long place = 0, bool isDeletion = false) =>
        [.. Number(revision), (byte)'_', .. Number(place), .. isDeletion ? "t"u8 : []];

    public static (long Revision, bool IsDeletion) ReadRevisionKey(ReadOnlySpan<byte> key) =>
        key.Length >= RevisionBytes && key[sizeof(long)] == '_' && key[RevisionBytes..] is [] or [(byte)'t']
            ? (ReadNumber(key), key.Length > RevisionBytes)
            : throw new InvalidDataException("a key is not a revision");

    public static byte[] Number(long value)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, value);
        return bytes;
    }

    public static long ReadNumber(ReadOnlySpan<byte> bytes) =>
        BinaryPrimitives.TryReadInt64BigEndian(bytes, out var value) && value >= 0
            ? value
            : throw new InvalidDataException("a number is cut off or negative");
}
