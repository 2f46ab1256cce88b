using System.Globalization;
using Divvy.Access.Text;
using Divvy.Coordination.History.Views;
using Divvy.Coordination.Monitoring;

namespace Divvy.WebConsole.Text;

/// <summary>How pages write numbers, times and what users typed, whatever the server's culture.</summary>
internal static class Show
{
    public const string Nothing = "–";

    private static CultureInfo Plain => CultureInfo.InvariantCulture;

    /// <summary>Blazor keeps markup out; this shows what would otherwise be invisible or turn the line around.
    /// </summary>
    public static string Safe(string? text) => string.IsNullOrEmpty(text) ? Nothing : SafeText.Visible(text);

    /// <summary>The same, cut to a length.</summary>
    public static string Safe(string? text, int maxLength) => text?.Length > maxLength
        ? $"{Safe(text[..(char.IsLowSurrogate(text[maxLength]) ? maxLength - 1 : maxLength)])}..."
        : Safe(text);

    /// <summary>Keeps the line breaks of a stack trace.</summary>
    public static string SafeLines(string text) =>
        string.Join('\n', text.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries).Select(SafeText.Visible));

    public static string Capital(string text) => text.Length == 0 ? text : char.ToUpperInvariant(text[0]) + text[1..];

    public static string Count(long number, string noun) => $"{Number(number)} {noun}{(number == 1 ? "" : "s")}";

    public static string Number(double? value) => value is { } number && double.IsFinite(number)
        ? number.ToString(Math.Abs(number) switch { < 10 => "0.##", < 100 => "0.#", _ => "N0" }, Plain)
        : Nothing;

    /// <summary>A count of runs or commits from the instances' reports, per second.</summary>
    public static string Rate(long count) => Number(count / MethodView.Period.TotalSeconds);

    /// <summary>For attributes and addresses.</summary>
    public static string Exact(IFormattable value) => value.ToString(null, Plain);

    public static string Duration(double? ms) => ms switch
    {
        null or < 0 or double.NaN => Nothing,
        < 1_000 => $"{Number(ms)} ms",
        < 120_000 => $"{Number(Math.Round(ms.Value / 1_000, 1))} s",
        < 7_200_000 => $"{Number(Math.Round(ms.Value / 60_000))} min",
        _ => $"{Number(Math.Round(ms.Value / 3_600_000, 1))} h",
    };

    public static string Bytes(double? bytes) => bytes switch
    {
        null => Nothing,
        < 1e3 => $"{Number(bytes)} B",
        < 1e6 => $"{Number(bytes / 1e3)} kB",
        < 1e9 => $"{Number(bytes / 1e6)} MB",
        _ => $"{Number(bytes / 1e9)} GB",
    };

    /// <summary>In one of Grafana's units.</summary>
    public static string Amount(double? value, string unit) => (value, unit) switch
    {
        (null, _) => Nothing,
        (_, "s") => Duration(value * 1_000),
        (_, "ms") => Duration(value),
        (_, "decbytes") => Bytes(value),
        (_, "Bps") => $"{Bytes(value)}/s",
        _ => Number(value),
    };

    /// <summary>Where the shards of an instance went, the largest parts first.</summary>
    public static string Destinations(GoneInstanceView gone)
    {
        const int MaxNamed = 4;
        var parts = gone.Destinations.OrderByDescending(one => one.Value).Take(MaxNamed)
            .Select(one => $"{one.Key} ({Number(one.Value)})");
        return string.Join(", ", parts)
            + (gone.Destinations.Count - MaxNamed is > 0 and var more ? $" and {more} more" : "");
    }

    public static string Percent(double? fraction) => fraction is null ? Nothing : $"{Number(100 * fraction)}%";

    public static string Second(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", Plain);

    public static string Moment(DateTimeOffset? time) =>
        time?.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.fff", Plain) ?? Nothing;
}
