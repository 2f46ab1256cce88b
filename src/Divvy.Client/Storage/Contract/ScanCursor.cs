using System.Globalization;
using Divvy.Core.Keys;
using Divvy.Rpc;

namespace Divvy.Client.Storage;

/// <summary>A cursor that can point inside a key: its hash, the length of the key, the key and the name.</summary>
internal static class ScanCursor
{
    /// <summary>The cursor of a page that begins with this value.</summary>
    public static string Of(StateKey key) =>
        string.Create(CultureInfo.InvariantCulture, $"{KeyHash.Of(key.Key):x16}/{key.Key.Length}/{key.Key}{key.Name}");

    /// <summary>Also accepts a hash alone.</summary>
    /// <exception cref="ArgumentException">It is no cursor.</exception>
    public static (ulong Hash, StateKey Key) Parse(string cursor)
    {
        var parts = cursor.Split('/', 3);
        if (parts[0].Length == OperatorProtocol.HashDigits && OperatorProtocol.HashOf(parts[0]) is { } hash)
        {
            if (parts.Length == 1)
                return (hash, new(""));
            if (parts is [_, var digits, var text]
                && int.TryParse(digits, NumberStyles.None, null, out var length) && length <= text.Length)
                return (hash, new(text[..length], text[length..]));
        }

        throw new ArgumentException("This is not the cursor of a page.", nameof(cursor));
    }
}
