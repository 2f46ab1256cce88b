using System.Globalization;

namespace Divvy.Access.Text;

/// <summary>Escapes user input so that it is only interpreted as text.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SafeText
{
    /// <summary>One line, with control characters and marks of direction written as <c>\u001b</c>.</summary>
    public static string Visible(string text) => text.Any(IsHidden)
        ? string.Concat(text.Select(one => IsHidden(one) ? $"\\u{(int)one:x4}" : one.ToString()))
        : text;

    /// <summary>A field of a CSV file that no spreadsheet takes for a formula.</summary>
    public static string CsvField(string text)
    {
        var mark = text.AsSpan().TrimStart() is ['=' or '+' or '-' or '@', ..] ? "'" : "";
        return $"\"{mark}{Visible(text).Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
    }

    // The two joiners are part of words in some scripts, and of emoji.
    private static bool IsHidden(char character) => character is not ('\u200c' or '\u200d')
        && char.GetUnicodeCategory(character) is UnicodeCategory.Control or UnicodeCategory.Format
            or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;
}
