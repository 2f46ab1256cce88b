using System.Buffers.Binary;
using System.Text;

namespace Divvy.Rpc;

/// <summary>The key of a value in a value table: the hash of its key (8 bytes, big endian), that key, a slash, and the
/// value's name. Slashes and percent signs in the key are escaped.</summary>
internal static class TableKey
{
    public static byte[] Of(ulong hash, string key, string name)
    {
        var escaped = Escape(key);
        var slash = sizeof(ulong) + Encoding.UTF8.GetByteCount(escaped);
        var bytes = new byte[slash + 1 + Encoding.UTF8.GetByteCount(name)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, hash);
        Encoding.UTF8.GetBytes(escaped, bytes.AsSpan(sizeof(ulong)));
        bytes[slash] = (byte)'/';
        Encoding.UTF8.GetBytes(name, bytes.AsSpan(slash + 1));
        return bytes;
    }

    /// <summary>The bytes with which all table keys of a hash begin.</summary>
    public static byte[] FirstOf(ulong hash)
    {
        var bytes = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, hash);
        return bytes;
    }

    public static ulong HashOf(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt64BigEndian(bytes);

    /// <summary>Null: the bytes lack the slash.</summary>
    public static (ulong Hash, string Key, string Name)? Parse(ReadOnlySpan<byte> bytes)
    {
        var path = bytes[sizeof(ulong)..];
        var slash = path.IndexOf((byte)'/');
        if (slash < 0)
            return null;
        var key = Unescape(Encoding.UTF8.GetString(path[..slash]));
        return (HashOf(bytes), key, Encoding.UTF8.GetString(path[(slash + 1)..]));
    }

    /// <summary>The key below the table's prefix in etcd's API.</summary>
    public static string PathOf(ReadOnlySpan<byte> bytes) =>
        $"{HashOf(bytes):x16}/{Encoding.UTF8.GetString(bytes[sizeof(ulong)..])}";

    public static string Escape(string key) => key.Replace("%", "%25").Replace("/", "%2F");

    public static string Unescape(string key) => key.Replace("%2F", "/").Replace("%25", "%");
}
