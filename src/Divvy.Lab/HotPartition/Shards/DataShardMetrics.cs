using System.Diagnostics.Metrics;

namespace Divvy.Lab.HotPartition.Shards;

/// <summary>What the lab's dashboard shows of a shard. Keys are told by their rank, never by name: a label with the
/// names would make a time series of each.</summary>
internal sealed class DataShardMetrics : IDisposable
{
    public const string MeterName = "shard";

    private const int Ranks = 10;

    private static readonly InstrumentAdvice<double> Seconds = new()
    {
        HistogramBucketBoundaries = [.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5],
    };

    private readonly Meter meter = new(MeterName);
    private readonly Counter<long> requests;
    private readonly Histogram<double> duration;
    private readonly KeyValuePair<string, object?> id;

    public DataShardMetrics(int shard, ShardAccesses accesses, ServiceLine line)
    {
        id = new("shard_id", shard);
        requests = meter.CreateCounter<long>("shard_requests", description: "Requests that reached this shard.");
        duration = meter.CreateHistogram(
            "shard_request_duration", "s", "Request duration, including time in the queue.", null, Seconds);
        meter.CreateObservableGauge(
            "shard_active_requests",
            () => new Measurement<int>(line.Present, id),
            description: "Requests in progress or queued.");
        meter.CreateObservableGauge(
            "shard_key_access",
            () => accesses.RecentCounts(Ranks).Select((count, place) => new Measurement<long>(count, id, Rank(place))),
            description: "Accesses to the most requested keys in the last 10 s; /stats has their names.");
        meter.CreateObservableGauge(
            "shard_hot_key_detected",
            () => HotSlots(accesses),
            description: "1 where a key of this rank is hot; /stats has its name.");
    }

    public void Answered(string operation, int status, TimeSpan elapsed)
    {
        requests.Add(1, id, new("operation", operation), new("status", status));
        duration.Record(elapsed.TotalSeconds, id, new("operation", operation));
    }

    public void Dispose() => meter.Dispose();

    private static KeyValuePair<string, object?> Rank(int place) => new("rank", place + 1);

    /// <summary>Each slot is always there, so one that has cooled shows 0 and not its last value.</summary>
    private IEnumerable<Measurement<int>> HotSlots(ShardAccesses accesses)
    {
        var hot = accesses.Hot().Count;
        for (var place = 0; place < ShardAccesses.MaxHotKeys; place++)
            yield return new Measurement<int>(place < hot ? 1 : 0, id, Rank(place));
    }
}
