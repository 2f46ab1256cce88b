namespace Divvy.Access.Text;

/// <summary>Escapes user input so that it is only interpreted as text.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SafeText
{
    /// <summary>One line, with control characters and marks of direction written as <c>\u001b</c>.</summary>
    public static string Visible(string text) => LogText.Escape(text);

    /// <summary>A field of a CSV file that no spreadsheet takes for a formula.</summary>
    public static string CsvField(string text)
    {
        var mark = text.AsSpan().TrimStart() is ['=' or '+' or '-' or '@', ..] ? "'" : "";
        return $"\"{mark}{Visible(text).Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
    }
}
