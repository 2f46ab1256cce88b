using Divvy.Rpc.Sharding;

namespace Divvy.Coordination.History.Series;

/// <summary>The series of all namespaces at one server. Times are Unix seconds. Thread-safe.</summary>
internal sealed class TrafficHistory
{
    public const int MaxNamespaces = 100;
    public const int MaxInstances = 500;
    public const int MaxShards = 1_000;
    public const int MaxReporters = 20_000;

    /// <summary>Older samples are dropped, and reporters are forgotten after this time.</summary>
    public const int MaxAgeSeconds = 1_800;

    private readonly Lock gate = new();
    private readonly Dictionary<ulong, ReporterWindow> reporters = [];

    /// <summary>In the order of <see cref="SeriesKind"/>.</summary>
    private readonly SeriesTable[] tables =
    [
        new(SeriesKind.Namespace, MaxNamespaces), new(SeriesKind.Gateways, MaxNamespaces),
        new(SeriesKind.Instance, MaxInstances), new(SeriesKind.Shard, MaxShards), new(SeriesKind.Store, 1),
    ];

    /// <summary>Counts the samples of a valid report that are new.</summary>
    /// <returns>The Unix time at which the reporter started, or null if there are too many reporters.</returns>
    public long? Add(TrafficReport report, long origin, long now)
    {
        lock (gate)
        {
            if (WindowOf(report.Reporter) is not { } window)
                return null;
            origin = window.Align(origin);
            foreach (var sample in report.Samples)
            {
                if (Math.Abs(now - origin - sample.Second) <= MaxAgeSeconds && window.TryCount(sample.Second))
                    Add(report, sample, origin + sample.Second);
            }
            return origin;
        }
    }

    public void Add(SeriesKey key, long second, int seconds, Traffic traffic)
    {
        lock (gate)
            AddTo(key, second, seconds, traffic);
    }

    /// <summary>The last second that a series has, or null if there is no such series.</summary>
    public long? LastSecondOf(SeriesKey key)
    {
        lock (gate)
            return Find(key)?.LastSecond;
    }

    public TrafficSummary Sum(SeriesKey key, long from, long to, long now)
    {
        lock (gate)
            return Find(key)?.RingFor(from, now).Read(from, to) ?? default;
    }

    /// <summary>The sums of a namespace's series of one kind that have data in a period.</summary>
    public List<(string Name, string Instance, TrafficSummary Sum)> SumEach(
        string space, SeriesKind kind, long since, long to, long now)
    {
        lock (gate)
        {
            return
            [
                .. from one in tables[(int)kind].All
                   where one.Key.Namespace == space && one.Value.LastSecond >= since
                   let sum = one.Value.RingFor(since, now).Read(since, to)
                   where sum.Seconds > 0
                   select (one.Key.Name, one.Value.Instance, sum),
            ];
        }
    }

    /// <summary>Divides a period into about <paramref name="columns"/> parts, or fewer if the data is coarser. The
    /// parts begin at multiples of their length, so they do not change as time passes.</summary>
    public TrafficColumns? Read(SeriesKey key, long from, long to, int columns, long now)
    {
        lock (gate)
        {
            if (Find(key)?.RingFor(from, now) is not { } ring)
                return null;
            var step = ring.Step * (int)Math.Max(1, Math.Ceiling((double)(to - from) / columns / ring.Step));
            var first = from / step * step;
            var sums = new TrafficSummary[Math.Max(0, (to - first + step - 1) / step)];
            for (var index = 0L; index < sums.Length; index++)
                sums[index] = ring.Read(first + (index * step), Math.Min(to, first + ((index + 1) * step)));
            return new TrafficColumns(first, step, sums);
        }
    }

    public void Prune(long now)
    {
        lock (gate)
        {
            foreach (var table in tables)
                table.RemoveSilentSince(now - TrafficSeries.DaySeconds);
            foreach (var (id, window) in reporters)
            {
                if (window.LastSecond < now - MaxAgeSeconds)
                    reporters.Remove(id);
            }
        }
    }

    public List<ReporterCopy> ExportReporters()
    {
        lock (gate)
            return [.. reporters.Select(one => one.Value.Export(one.Key))];
    }

    public List<SeriesKey> Keys()
    {
        lock (gate)
            return [.. tables.SelectMany(table => table.All.Keys)];
    }

    public SeriesCopy? Export(SeriesKey key)
    {
        lock (gate)
            return Find(key)?.Export(key);
    }

    public void Import(ReporterCopy copy)
    {
        lock (gate)
            WindowOf(copy.Reporter)?.Import(copy);
    }

    public void Import(SeriesCopy copy)
    {
        var key = new SeriesKey(copy.Namespace, (SeriesKind)copy.Kind, copy.Name);
        lock (gate)
            tables.ElementAtOrDefault(copy.Kind)?.GetOrAdd(key, copy.LastSecond, copy.LastFailure)?.Import(copy);
    }

    private TrafficSeries? Find(SeriesKey key) => tables[(int)key.Kind].All.GetValueOrDefault(key);

    private ReporterWindow? WindowOf(ulong reporter) => reporters.GetValueOrDefault(reporter)
        ?? (reporters.Count < MaxReporters ? reporters[reporter] = new() : null);

    private void Add(TrafficReport report, TrafficSample sample, long second)
    {
        var (space, instance, seconds, total) = (report.Namespace, report.Instance, sample.Seconds, sample.Total);
        if (instance.Length > 0)
        {
            AddTo(new(space, SeriesKind.Namespace), second, seconds, total);
            AddTo(new(space, SeriesKind.Instance, instance), second, seconds, total);
        }
        else
        {
            // The owners have counted what a gateway forwarded to them.
            if (total.Unanswered > 0)
                AddTo(new(space, SeriesKind.Namespace), second, seconds, new() { Unanswered = total.Unanswered });
            if (total.Latencies.Count > 0 || total.Unanswered == 0)
                AddTo(new(space, SeriesKind.Gateways), second, seconds, new(total) { Unanswered = 0 });
        }
        foreach (var shard in sample.Shards)
        {
            var series = AddTo(new(space, SeriesKind.Shard, shard.Shard), second, seconds, shard);
            if (series is not null && instance.Length > 0 && shard.Latencies.Count > 0)
                series.Instance = instance;
        }
    }

    private TrafficSeries? AddTo(SeriesKey key, long second, int seconds, Traffic traffic)
    {
        var hasFailures = traffic.Errors > 0 || traffic.Unanswered > 0;
        var series = tables[(int)key.Kind].GetOrAdd(key, second, hasFailures ? second : 0);
        series?.Add(second, seconds, traffic);
        return series;
    }
}
