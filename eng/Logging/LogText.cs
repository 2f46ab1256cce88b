using System.Globalization;
using System.Text;

namespace Divvy;

// Escapes text so that it stays on one line and cannot control a terminal. Escaping twice changes nothing more.
[Microsoft.CodeAnalysis.Embedded]
internal static class LogText
{
    public static bool NeedsEscaping(string? text) =>
        text is not null && text.AsSpan().ContainsAnyExceptInRange(' ', '~') && text.Any(IsHidden);

    // Writes control characters, line separators and marks of direction as \u001b.
    public static string Escape(string text)
    {
        if (!NeedsEscaping(text))
            return text;
        var escaped = new StringBuilder();
        foreach (var character in text)
        {
            if (IsHidden(character))
                escaped.Append(CultureInfo.InvariantCulture, $"\\u{(int)character:x4}");
            else
                escaped.Append(character);
        }
        return escaped.ToString();
    }

    // The two joiners are part of words in some scripts, and of emoji.
    private static bool IsHidden(char character) => character is not ('\u200c' or '\u200d')
        && char.GetUnicodeCategory(character) is UnicodeCategory.Control or UnicodeCategory.Format
            or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;
}
