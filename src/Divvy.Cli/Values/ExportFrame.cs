using System.Globalization;
using System.Text.Json;

namespace Divvy.Cli.Values;

/// <summary>The first and the last line of an export, which show that it is whole (D8 in docs/design/database.md). An
/// instance checks them while one file is read. Pure.</summary>
/// <remarks>The last line has a count and no checksum, so that a file can be saved in another encoding, and a value in
/// it can be repaired.</remarks>
internal sealed class ExportFrame
{
    public const string Begin = """{"export":"begin"}""";

    private const int MaxLineBytes = 200;

    private const string OnPurpose =
        "If you have changed the file on purpose, remove its lines with the field \"export\"";

    private long values;
    private bool hasBegun;

    /// <summary>Whether the last line has confirmed the values. A file without a frame never is.</summary>
    public bool IsConfirmed { get; private set; }

    public static string End(long values) =>
        string.Create(CultureInfo.InvariantCulture, $$"""{"export":"end","values":{{values}}}""");

    /// <summary>False: the line is not part of a frame.</summary>
    /// <exception cref="FormatException">The line shows that the file is not one whole export.</exception>
    public bool TryTake(ReadOnlySpan<byte> line)
    {
        if (Parse(line) is not var (mark, count))
            return false;
        var problem = mark switch
        {
            "begin" when hasBegun || values > 0 =>
                "an export begins after other lines, so files were doubled or joined",
            "begin" => null,
            not "end" => "\"export\" is neither \"begin\" nor \"end\"",
            _ when IsConfirmed => "the export ends a second time",
            _ when !hasBegun => "the export lacks its beginning",
            _ when count is null => "the end of the export lacks the number of its \"values\"",
            _ when count != values => $"the export had {TransferRun.Values(count.Value)}, but this file has {values}",
            _ => null,
        };
        if (problem is not null)
            throw new FormatException($"{problem}. {OnPurpose}");
        IsConfirmed = hasBegun;
        hasBegun = true;
        return true;
    }

    /// <exception cref="FormatException">The export has ended.</exception>
    public void TakeValue()
    {
        if (IsConfirmed)
            throw new FormatException($"a value follows the end of the export. {OnPurpose}");
        values++;
    }

    /// <exception cref="FormatException">The file has ended too early.</exception>
    public void TakeEndOfFile()
    {
        if (hasBegun && !IsConfirmed)
        {
            throw new FormatException(
                $"the export was cut short after {TransferRun.Values(values)}; copy or export it again. {OnPurpose}");
        }
    }

    private static (string Mark, long? Count)? Parse(ReadOnlySpan<byte> line)
    {
        var text = line.Trim(ValueLineParser.Padding);
        if (text.Length > MaxLineBytes || text is not [(byte)'{', ..] || text.IndexOf("\"export\""u8) < 0)
            return null;
        try
        {
            using var json = JsonDocument.Parse(text.ToArray());
            var fields = json.RootElement;
            if (fields.TryGetProperty("key", out _) || !fields.TryGetProperty("export", out var mark))
                return null;
            fields.TryGetProperty("values", out var count);
            var hasCount = long.TryParse(count.ToString(), CultureInfo.InvariantCulture, out var number);
            return (mark.ToString(), hasCount ? number : null);
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            // The parser of values explains what is wrong.
            return null;
        }
    }
}
