using Divvy.Rpc.Sharding;

namespace Divvy.Coordination.History.Series;

/// <summary>An hour by the second and a day by the minute, in about 100 KB. Shards are many, so their intervals are
/// five times as long. Times are Unix seconds. Not thread-safe.</summary>
internal sealed class TrafficSeries
{
    public const int HourSeconds = 3_600;
    public const int DaySeconds = 24 * HourSeconds;

    private readonly TrafficRing fine;
    private readonly TrafficRing coarse;

    public TrafficSeries(SeriesKind kind)
    {
        var step = kind == SeriesKind.Shard ? 5 : 1;
        fine = new TrafficRing(step, HourSeconds / step);
        coarse = new TrafficRing(60 * step, DaySeconds / (60 * step));
    }

    /// <summary>The instance that reported it last.</summary>
    public string Instance { get; set; } = "";

    public long LastSecond { get; private set; }

    public long LastFailure { get; private set; }

    /// <summary>The series with the lowest value is dropped first. A failure protects it for an hour.</summary>
    public long Worth => Math.Max(LastSecond, LastFailure + HourSeconds);

    public void Add(long second, int seconds, Traffic traffic)
    {
        long requests = 0;
        for (var index = 0; index < traffic.Latencies.Count; index++)
            requests += traffic.Latencies[index];
        fine.Add(second, seconds, traffic, uint.CreateSaturating(requests));
        coarse.Add(second, seconds, traffic, uint.CreateSaturating(requests));
        LastSecond = Math.Max(LastSecond, second);
        if (traffic.Errors > 0 || traffic.Unanswered > 0)
            LastFailure = Math.Max(LastFailure, second);
    }

    /// <summary>The finest ring that reaches back to a time.</summary>
    public TrafficRing RingFor(long from, long now) => now - from <= fine.SpanSeconds ? fine : coarse;

    public SeriesCopy Export(SeriesKey key) => new()
    {
        Namespace = key.Namespace,
        Kind = (int)key.Kind,
        Name = key.Name,
        Instance = Instance,
        LastSecond = LastSecond,
        LastFailure = LastFailure,
        Fine = { fine.Export() },
        Coarse = { coarse.Export() },
    };

    public void Import(SeriesCopy copy)
    {
        fine.Import(copy.Fine);
        coarse.Import(copy.Coarse);
        Instance = copy.LastSecond > LastSecond ? copy.Instance : Instance;
        (LastSecond, LastFailure) = (Math.Max(LastSecond, copy.LastSecond), Math.Max(LastFailure, copy.LastFailure));
    }
}
