using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using Divvy.Access.Text;
using Divvy.Coordination.Admin;

namespace Divvy.Cli.Values;

/// <summary>Writes a value as a line of an export:
/// <c>{"key":"ann","name":"cart","expires":"2030-01-31T12:00:00.000Z","value":[1,2]}</c>.</summary>
/// <remarks><c>name</c> and <c>expires</c> are omitted if there are none, and an expiry after the year 9999 is written
/// as <c>expiresMs</c>. The text of <c>value</c> is exactly the stored bytes. Bytes that cannot be written so are in
/// <c>base64</c>: those that are not JSON, that have white space around them, or that have line breaks or other
/// characters that a terminal would interpret.</remarks>
internal static class ValueLine
{
    /// <param name="value">The value.</param>
    /// <param name="isAscii">For a destination that cannot carry all of Unicode.</param>
    public static string Format(ValueView value, bool isAscii = false)
    {
        var line = new StringBuilder("{\"key\":").Append(Quote(value.Key, isAscii));
        if (value.Name != "")
            line.Append(",\"name\":").Append(Quote(value.Name, isAscii));
        if (ValueText.Expiry(value.ExpiresMs) is { } time)
            line.Append(",\"expires\":\"").Append(time).Append('"');
        else if (value.ExpiresMs != 0)
            line.Append(CultureInfo.InvariantCulture, $",\"expiresMs\":{value.ExpiresMs}");
        if (Inline(value.Bytes, isAscii) is { } json)
            line.Append(",\"value\":").Append(json);
        else
            line.Append(",\"base64\":\"").Append(Convert.ToBase64String(value.Bytes)).Append('"');
        return line.Append('}').ToString();
    }

    /// <summary>Whether a writer would replace some characters, as a Windows console with its default code page does.
    /// </summary>
    public static bool NeedsAscii(TextWriter writer) => writer.Encoding is not (UTF8Encoding or UnicodeEncoding)
        && writer.Encoding.CodePage != Encoding.UTF8.CodePage;

    private static string? Inline(byte[] bytes, bool isAscii)
    {
        if (bytes is [] or [(byte)' ', ..] or [.., (byte)' '] || (isAscii && !Ascii.IsValid(bytes))
            || !ValueText.IsJson(bytes))
            return null;
        var text = Encoding.UTF8.GetString(bytes);
        return SafeText.Visible(text) == text ? text : null;
    }

    /// <summary>The escapes of <see cref="SafeText.Visible"/> are also those of JSON.</summary>
    private static string Quote(string text, bool isAscii)
    {
        var encoder = isAscii ? JavaScriptEncoder.Default : JavaScriptEncoder.UnsafeRelaxedJsonEscaping;
        return $"\"{SafeText.Visible(encoder.Encode(text))}\"";
    }
}
