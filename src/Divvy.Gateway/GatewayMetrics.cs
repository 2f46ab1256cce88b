using System.Diagnostics.Metrics;

namespace Divvy.Gateway;

/// <summary>The meter <c>Divvy.Gateway</c> of one gateway. Keys are no labels, since there is no end of them: the
/// hottest have a rank, and their names are in <c>GET /api/v1/gateway</c> and in the log.</summary>
internal sealed class GatewayMetrics : IDisposable
{
    public const string MeterName = "Divvy.Gateway";

    /// <summary>How many hot keys are shown.</summary>
    private const int Ranks = 10;

    private readonly Meter meter = new(MeterName);
    private readonly KeyValuePair<string, object?> space;
    private readonly Counter<long> requests;

    public GatewayMetrics(ShardGateway gateway, string name)
    {
        space = new("namespace", name);
        requests = meter.CreateCounter<long>(
            "divvy.gateway.requests", "{request}", "Requests by how they were served: from the cache or by the owner.");
        meter.CreateObservableGauge(
            "divvy.gateway.cache.answers", () => new Measurement<int>(gateway.CacheCount, space), "{answer}",
            "Number of cached responses.");
        meter.CreateObservableGauge(
            "divvy.gateway.cache.size", () => new Measurement<long>(gateway.CacheBytes, space), "By",
            "Memory used by cached responses.");
        meter.CreateObservableGauge(
            "divvy.gateway.hot_key.demand",
            () => gateway.Heat.Keys.Take(Ranks).Select((key, place) => new Measurement<double>(
                key.Verdict.PerSecond, space, new KeyValuePair<string, object?>("rank", place + 1))),
            "{request}/s", "Requests per second for the hottest keys.");
    }

    public void Answered(bool fromMemory) =>
        requests.Measure(1, space, new KeyValuePair<string, object?>("answer", fromMemory ? "memory" : "owner"));

    public void Dispose() => meter.Dispose();
}
