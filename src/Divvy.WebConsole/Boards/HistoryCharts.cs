using Divvy.Coordination.History;
using Divvy.Coordination.History.Series;
using Divvy.Coordination.History.Views;

namespace Divvy.WebConsole.Boards;

/// <summary>Makes the charts of one period from a server's history.</summary>
internal sealed class HistoryCharts(ClusterHistory history, Period period, IEnumerable<MarkView> marks)
{
    private const int Columns = 300;

    /// <summary>The newest are drawn.</summary>
    private const int MaxMarks = 200;

    /// <summary>An idle instance reports every ten seconds.</summary>
    private const int LateSeconds = 12;

    private const int Blue = 0, Orange = 1, Green = 2, Red = 3;

    private readonly ChartMark[] drawn =
    [
        .. marks.Where(mark => period.Contains(mark.Time)).Take(MaxMarks)
            .Select(mark => new ChartMark(mark.Time.ToUnixTimeMilliseconds(), mark.Kind, mark.Text)),
    ];

    public (Trend Requests, Trend Failures, Trend Latency) Traffic(SeriesKey key, int colour = Blue)
    {
        var errors = new Line("errors", Red, key, sum => sum.PerSecond(sum.Errors));
        var unanswered = new Line("no response", Orange, key, sum => sum.PerSecond(sum.Unanswered));
        return (
            Of(new Line("requests", colour, key, sum => sum.Rate)),
            // Callers count unanswered requests by shard, not by instance.
            key.Kind is SeriesKind.Instance or SeriesKind.Gateways ? Of(errors) : Of(errors, unanswered),
            Of(new Line("p50", Green, key, sum => sum.P50Ms), new Line("p99", Orange, key, sum => sum.P99Ms)));
    }

    public Trend StoreWrites() => Of(new Line("writes", Blue, SeriesKey.Store, sum => sum.Rate));

    public Trend Gateways(string space) => Of(
        new Line("at the gateways", Blue, new(space, SeriesKind.Gateways), sum => sum.Rate),
        new Line("at the owners", Orange, SeriesKey.Of(space), sum => sum.Rate));

    /// <summary>The instances with the most failures, then those with the most requests.</summary>
    public (Trend Requests, Trend Failures, Trend Latency) Instances(string space, InstanceColours colours)
    {
        var names = history.Traffic.SumEach(space, SeriesKind.Instance, period.From, period.To, history.Now)
            .OrderByDescending(one => (one.Sum.Errors, one.Sum.Requests)).Take(InstanceColours.Count)
            .Select(one => one.Name).Order(StringComparer.Ordinal).ToList();
        return (Each(sum => sum.Rate), Each(sum => sum.PerSecond(sum.Errors)), Each(sum => sum.P99Ms));

        Trend Each(Func<TrafficSummary, double?> value) =>
            Of([.. names.Select(name => new Line(name, colours.Of(name), SeriesKey.Of(space, name), value))]);
    }

    private Trend Of(params Line[] lines)
    {
        var now = history.Now;
        var samples = new SortedDictionary<long, Dictionary<string, double>>();
        var (step, reported) = (1, new HashSet<long>());
        foreach (var line in lines)
        {
            if (history.Traffic.Read(line.Key, period.From, period.To, Columns, now) is not { } read)
                continue;
            step = read.Step;
            foreach (var (index, sum) in read.Columns.Index())
            {
                var second = Math.Max(period.From, read.From + ((long)index * step));
                if (!samples.TryGetValue(second, out var values))
                    samples[second] = values = [];
                if (sum.Seconds > 0)
                    reported.Add(second);
                if (line.Value(sum) is { } value)
                    values[line.Name] = Math.Round(value, value < 100 ? 3 : 0);
            }
        }
        // The reports for the newest seconds may still come.
        var gaps = samples.Keys.Where(second => !reported.Contains(second) && second + step < now - LateSeconds);
        var frame = new ChartFrame(
            1_000 * period.From, 1_000 * period.To, 1_000L * step, [.. gaps.Select(second => 1_000 * second)], drawn);
        return Trend.Of(samples, frame, lines.ToDictionary(line => line.Name, line => line.Colour));
    }

    private sealed record Line(string Name, int Colour, SeriesKey Key, Func<TrafficSummary, double?> Value);
}
