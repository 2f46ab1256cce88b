using System.Globalization;

namespace Divvy.Rpc;

/// <summary>The route, limits and cursors of Protos/divvy/operator_values.proto.</summary>
internal static class OperatorProtocol
{
    /// <summary>The namespace follows it.</summary>
    public const string Prefix = "/_divvy/values";

    /// <summary>Tells the owner's response from that of an application's fallback route.</summary>
    public const string MediaType = "application/vnd.divvy.values+protobuf";

    /// <summary>The size of a request.</summary>
    public const int MaxRequestBytes = 8 << 20;

    /// <summary>A cursor begins with a key hash in hexadecimal.</summary>
    public const int HashDigits = 16;

    /// <summary>The cursor before all values whose key has this hash.</summary>
    public static string CursorAt(ulong hash) => hash.ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>The hash that a cursor begins with; null: it is not a cursor.</summary>
    public static ulong? HashOf(string cursor) => cursor.Length >= HashDigits && ulong.TryParse(
        cursor.AsSpan(0, HashDigits), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var hash)
        ? hash
        : null;
}
