using System.Globalization;
using System.Text.RegularExpressions;

namespace Divvy.Entities.Generator;

/// <summary>Reads the durations in attributes.</summary>
internal static class Durations
{
    public const string Rule = "is not a duration from 1ms to 3650d, such as 30s, 1h30m or 7d";

    private const double DayMs = 86_400_000;
    private const double LongestMs = 3650 * DayMs;

    private static readonly Regex duration = new(@"^\s*(?:([0-9]+(?:\.[0-9]+)?)\s*(ms|s|m|h|d)\s*)+$");

    private static readonly Dictionary<string, double> unitMs =
        new() { ["ms"] = 1, ["s"] = 1000, ["m"] = 60_000, ["h"] = 3_600_000, ["d"] = DayMs };

    /// <summary>Null: the text breaks the <see cref="Rule"/>.</summary>
    public static long? ToMilliseconds(string text)
    {
        var parts = duration.Match(text).Groups;
        var totalMs = parts[1].Captures.Cast<Capture>()
            .Select((number, index) => ToMilliseconds(number.Value, parts[2].Captures[index].Value)).Sum();
        return totalMs is >= 1 and <= LongestMs ? (long)totalMs : null;
    }

    private static double ToMilliseconds(string number, string unit) =>
        double.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var value)
            ? value * unitMs[unit]
            : double.NaN;
}
