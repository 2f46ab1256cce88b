using System.Globalization;
using Divvy.Coordination.History.Series;

namespace Divvy.WebConsole.Boards;

/// <summary>The time that a page's charts cover, in Unix seconds. Its end is exclusive.</summary>
/// <param name="Span">Its length, as in the page's address.</param>
/// <param name="From">Its beginning.</param>
/// <param name="To">Its end.</param>
/// <param name="At">The moment in its middle, or null if it ends now.</param>
internal sealed record Period(string Span, long From, long To, long? At)
{
    public static readonly IReadOnlyList<(string Span, string Label, int Seconds)> Spans =
    [
        ("5m", "5 minutes", 300),
        // A little less than the ring holds, so that the chart's first column is complete.
        ("1h", "Hour", TrafficSeries.HourSeconds - 60),
        ("1d", "Day", TrafficSeries.DaySeconds),
    ];

    /// <summary>The newest seconds are left out, because not all of their reports have arrived.</summary>
    private const int DelaySeconds = 2;

    /// <summary>A shorter history is stretched, but not beyond this.</summary>
    private const int ShortestSeconds = 60;

    public DateTimeOffset Start => DateTimeOffset.FromUnixTimeSeconds(From);

    public DateTimeOffset End => DateTimeOffset.FromUnixTimeSeconds(To);

    /// <summary>Values that are not valid count as absent.</summary>
    public static Period Of(string? span, string? at, long since, long now)
    {
        var (name, _, seconds) = Spans.FirstOrDefault(one => one.Span == span, Spans[0]);
        long? middle = long.TryParse(at, CultureInfo.InvariantCulture, out var second)
            ? Math.Clamp(second, now - TrafficSeries.DaySeconds, now)
            : null;
        var to = Math.Min(now - DelaySeconds, middle + (seconds / 2) ?? long.MaxValue);
        var from = Math.Max(to - seconds, Math.Max(now - TrafficSeries.DaySeconds, since - DelaySeconds));
        return new Period(name, Math.Min(from, to - ShortestSeconds), to, middle);
    }

    /// <summary>A period that ends now includes what has just happened.</summary>
    public bool Contains(DateTimeOffset time) =>
        time >= Start && (At is null || time < End.AddSeconds(DelaySeconds + 1));
}
