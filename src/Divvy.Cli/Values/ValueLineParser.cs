using System.Globalization;
using System.Text;
using System.Text.Json;
using Divvy.Coordination.Admin;

namespace Divvy.Cli.Values;

/// <summary>Parses a line of an export; <see cref="ValueLine"/> describes the format.</summary>
internal static class ValueLineParser
{
    /// <summary>The highest <c>MaxValueBytes</c> that a <c>ShardStore</c> allows.</summary>
    public const int MaxValueBytes = 1_000_000;

    private const string Example = """{"key":"ann","value":1}""";
    private const int MaxQuoted = 40;

    private static readonly string[] TimeFormats =
        ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzzz", "yyyy-MM-dd'T'HH:mmzzz", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzz"];

    /// <summary>White space, and the Ctrl+Z with which Windows' <c>copy</c> ends a file.</summary>
    public static ReadOnlySpan<byte> Padding => " \t\u001a"u8;

    /// <summary>Null: the line is blank.</summary>
    /// <exception cref="FormatException">The line is invalid; the message says why.</exception>
    public static ValueView? Parse(ReadOnlySpan<byte> line)
    {
        var text = line.TrimEnd(Padding);
        if (text.IsEmpty)
            return null;
        if (text.TrimStart(Padding) is [(byte)'[', ..] or [(byte)'{'])
        {
            throw new FormatException(
                "each value must be one object on one line; convert an array with jq -c '.[]', and indented objects"
                    + " with jq -c");
        }
        if (text.TrimStart(Padding) is not [(byte)'{', ..])
            throw new FormatException($"it is not a JSON object such as {Example}");
        var reader = new Utf8JsonReader(text, new JsonReaderOptions { MaxDepth = ValueText.MaxDepth + 1 });
        try
        {
            var value = ReadObject(ref reader, text);
            return reader.BytesConsumed == text.Length
                ? value
                : throw new FormatException("there is more text after the object; a line has one object and no comma");
        }
        catch (JsonException failure)
        {
            var cause = failure.Message.Split(" LineNumber:")[0].Replace(" Change the reader options.", "");
            throw new FormatException($"invalid JSON at byte {failure.BytePositionInLine + 1}: {cause.TrimEnd('.')}");
        }
        catch (InvalidOperationException)
        {
            // How the reader reports an escape that it cannot convert to UTF-16.
            throw new FormatException("a string has an unpaired surrogate");
        }
    }

    private static ValueView ReadObject(ref Utf8JsonReader reader, ReadOnlySpan<byte> line)
    {
        (string? Key, string? Name, long? ExpiresMs, byte[]? Bytes) found = default;
        reader.Read();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var field = reader.GetString()!;
            reader.Read();
            switch (field.ToLowerInvariant())
            {
                case "key" when found.Key is null:
                    found.Key = ReadKey(ref reader, field);
                    break;
                case "name" when found.Name is null:
                    found.Name = reader.TokenType == JsonTokenType.Null ? "" : ReadKey(ref reader, field);
                    break;
                case "expires" when found.ExpiresMs is null:
                    found.ExpiresMs = reader.TokenType == JsonTokenType.Null ? 0 : ReadTime(ref reader);
                    break;
                case "expiresms" when found.ExpiresMs is null:
                    found.ExpiresMs = ReadUnixTime(ref reader);
                    break;
                case "value" when found.Bytes is null:
                    var begin = (int)reader.TokenStartIndex;
                    reader.Skip();
                    found.Bytes = line[begin..(int)reader.BytesConsumed].ToArray();
                    break;
                case "base64" when found.Bytes is null:
                    if (reader.TokenType != JsonTokenType.String || !reader.TryGetBytesFromBase64(out found.Bytes))
                        throw new FormatException($"\"{field}\" is not a string in base64");
                    break;
                case "key" or "name" or "expires" or "expiresms" or "value" or "base64":
                    throw new FormatException($"\"{field}\" repeats or contradicts an earlier field");
                default:
                    throw new FormatException(
                        $"unknown field \"{Cut(field)}\"; the fields are key, name, expires, and value or base64");
            }
        }
        if (found is not { Key: { } key, Bytes: { } bytes })
            throw new FormatException($"it needs a \"{(found.Key is null ? "key" : "value")}\", as in {Example}");
        return bytes.Length <= MaxValueBytes
            ? new ValueView(key, bytes, found.Name ?? "", found.ExpiresMs ?? 0)
            : throw new FormatException($"the value has {bytes.Length} bytes; the limit is {MaxValueBytes}");
    }

    private static string ReadKey(ref Utf8JsonReader reader, string field)
    {
        var text = reader.TokenType == JsonTokenType.String
            ? reader.GetString()!
            : throw new FormatException($"\"{field}\" must be a string in quotes");
        return Encoding.UTF8.GetByteCount(text) <= ValueBatch.MaxKeyBytes
            ? text
            : throw new FormatException($"\"{field}\" has more than {ValueBatch.MaxKeyBytes} bytes");
    }

    private static long ReadUnixTime(ref Utf8JsonReader reader) =>
        reader.TokenType == JsonTokenType.Number && reader.TryGetInt64(out var time) && time >= 0
            ? time
            : throw new FormatException("\"expiresMs\" must be a Unix time in whole milliseconds");

    /// <summary>A time without a zone is rejected: it would depend on where the command runs.</summary>
    public static bool TryParseTime(string? text, out DateTimeOffset time)
    {
        var iso = text?.Trim().ToUpperInvariant().Replace(' ', 'T').Replace("Z", "+00:00");
        return DateTimeOffset.TryParseExact(iso, TimeFormats, CultureInfo.InvariantCulture, default, out time);
    }

    private static long ReadTime(ref Utf8JsonReader reader)
    {
        var text = reader.TokenType == JsonTokenType.String ? reader.GetString()! : null;
        return TryParseTime(text, out var time)
            // 0 would mean that the value never expires.
            ? Math.Max(1, time.ToUnixTimeMilliseconds())
            : throw new FormatException(
                "\"expires\" must be a time with a zone, such as \"2030-01-31T12:00:00Z\""
                    + (text is null ? "; use \"expiresMs\" for Unix time" : $", not \"{Cut(text)}\""));
    }

    private static string Cut(string text) => text.Length <= MaxQuoted ? text : $"{text[..MaxQuoted]}...";
}
