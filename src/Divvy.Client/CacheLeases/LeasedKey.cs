using Divvy.Core.Keys;

namespace Divvy.Client.CacheLeases;

/// <summary>Identifies a key in cache leases, so that a write finds the leases of the reads of the same key.</summary>
internal static class LeasedKey
{
    /// <summary>Hashes a key. A key from a path can still have escaped slashes, which count as slashes.</summary>
    public static ulong? HashOf(string? key)
    {
        if (key is null)
            return null;
        var unescaped = key.Contains('%') ? key.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase) : key;
        return KeyHash.Of(unescaped);
    }
}
