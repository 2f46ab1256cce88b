using System.Diagnostics.Metrics;
using Divvy.Core.HotKeys;

namespace Divvy.Lab.HotPartition.Fronting;

/// <summary>What the lab's dashboard shows of the gateway. Shards are labels, keys only by their rank.</summary>
internal sealed class LabGatewayMetrics : IDisposable
{
    public const string MeterName = "gateway";

    private const int Ranks = 10;

    private static readonly InstrumentAdvice<double> Seconds = new()
    {
        HistogramBucketBoundaries = [.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5],
    };

    private readonly Meter meter = new(MeterName);
    private readonly Counter<long> requests;
    private readonly Histogram<double> duration;
    private readonly Counter<long> distribution;
    private readonly Counter<long> hits;
    private readonly Counter<long> misses;

    public LabGatewayMetrics(Func<int> cacheSize, Func<KeyReport> demand)
    {
        requests = meter.CreateCounter<long>("gateway_requests", description: "Requests by shard and cache hit.");
        duration = meter.CreateHistogram(
            "gateway_request_duration", "s", "Request duration.", null, Seconds);
        distribution = meter.CreateCounter<long>(
            "gateway_shard_distribution", description: "Requests for each shard.");
        hits = meter.CreateCounter<long>("gateway_cache_hits", description: "Reads served from the cache.");
        misses = meter.CreateCounter<long>("gateway_cache_misses", description: "Reads that reached a shard.");
        meter.CreateObservableGauge("gateway_cache_size", cacheSize, description: "Cached responses.");
        meter.CreateObservableGauge(
            "gateway_key_access",
            () => demand().Top.Take(Ranks).Select((key, place) =>
                new Measurement<long>(key.Count, new KeyValuePair<string, object?>("rank", place + 1))),
            description: "Accesses to the most requested keys; /stats has their names.");
    }

    public void Answered(string operation, int shard, bool isHit, TimeSpan elapsed)
    {
        KeyValuePair<string, object?> id = new("shard_id", shard);
        KeyValuePair<string, object?> what = new("operation", operation);
        requests.Add(1, what, id, new("cache_hit", isHit ? "true" : "false"));
        duration.Record(elapsed.TotalSeconds, what, id);
        distribution.Add(1, id);
        if (operation == "get")
            (isHit ? hits : misses).Add(1);
    }

    public void Dispose() => meter.Dispose();
}
