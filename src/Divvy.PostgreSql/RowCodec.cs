using System.Text.Json;
using System.Text.Unicode;
using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.StorageFormats;

namespace Divvy.PostgreSql;

/// <summary>Keys and values as the tables hold them.</summary>
internal static class RowCodec
{
    private const int MaxJsonDepth = 256;

    /// <summary>Far within what PostgreSQL's <c>numeric</c> holds.</summary>
    private const int MaxNumberLength = 1000;

    /// <summary>A sign and three digits.</summary>
    private const int MaxExponentLength = 4;

    /// <summary>Follows the key of a collection's page. No escaped key ends like this.</summary>
    private const string PageSuffix = "\u00012";

    /// <summary>Keeps the order of hashes in a signed number.</summary>
    public static long Signed(ulong hash) => unchecked((long)hash) ^ long.MinValue;

    public static long HashOf(string key) => Signed(KeyHash.Of(key));

    /// <summary>PostgreSQL's text cannot contain U+0000.</summary>
    public static string Escape(string text) => text.Replace("\u0001", "\u00011", StringComparison.Ordinal)
        .Replace("\0", "\u00010", StringComparison.Ordinal);

    public static string Unescape(string text) => text.Replace("\u00010", "\0", StringComparison.Ordinal)
        .Replace("\u00011", "\u0001", StringComparison.Ordinal);

    /// <summary>The column <c>key</c> of a value. Pages have another one than the other values of their key, so that
    /// the index finds those without passing the pages, in any collation.</summary>
    public static string KeyColumnOf(StateKey value) =>
        Bookkeeping.IsLoadedAlone(value.Name) ? Escape(value.Key) + PageSuffix : Escape(value.Key);

    public static string KeyOfColumn(string column) =>
        Unescape(column.EndsWith(PageSuffix, StringComparison.Ordinal) ? column[..^PageSuffix.Length] : column);

    /// <summary>Whether <c>jsonb</c> accepts a value. A single one that it rejects would fail every query.</summary>
    public static bool IsQueryableJson(ReadOnlySpan<byte> value)
    {
        // Most other formats end here, without the cost of an exception.
        if (value.IsEmpty || !"{[\"-0123456789tfn"u8.Contains(value[0]) || !Utf8.IsValid(value))
            return false;
        var reader = new Utf8JsonReader(value, new JsonReaderOptions { MaxDepth = MaxJsonDepth });
        try
        {
            while (reader.Read())
            {
                if (reader.ValueIsEscaped && reader.GetString()!.Contains('\0', StringComparison.Ordinal))
                    return false;
                if (reader.TokenType == JsonTokenType.Number && !IsModest(reader.ValueSpan))
                    return false;
            }

            return true;
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    private static bool IsModest(ReadOnlySpan<byte> number) =>
        number.Length <= MaxNumberLength
        && (number.IndexOfAny("eE"u8) is not (>= 0 and var at) || number.Length - at - 1 <= MaxExponentLength);
}
