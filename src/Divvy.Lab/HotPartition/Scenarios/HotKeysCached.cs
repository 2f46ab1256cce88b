using Divvy.Lab.Experiments;
using Divvy.Lab.HotPartition.Stages;
using Divvy.Lab.Load.Profiles;

namespace Divvy.Lab.HotPartition.Scenarios;

/// <summary>What the runbook leaves to its reader: the gateway finds the hot key, and answers only that from
/// memory.</summary>
internal sealed class HotKeysCached()
    : Scenario<HotStage>("auto", "nobody turns anything on: the gateway cools the hot key alone")
{
    private const double MostKept = 3;

    public override async Task RunAsync(HotStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        var baseline = await stage.BaselineAsync(cancellationToken);
        await HeatSight.WaitForNoneAsync(stage.Client, cancellationToken);
        await stage.Client.SetCacheAsync(false, cancellationToken);
        await stage.Client.PostAsync(
            "/api/v1/gateway/cache", new { mode = "auto", ttlSeconds = 60 }, cancellationToken);
        var run = await stage.LoadAsync("hot keys only", "celebrity", null, cancellationToken);
        var kept = (await stage.Client.GetAsync("/stats", cancellationToken)).GetProperty("cache_size").GetInt32();
        report.Add(run.Load, baseline);
        report.Add(Bar.AtLeast("cache hits", 100 * run.Load.CacheHitRate, 60, "%").UnlessOverloaded());
        report.Add(Bar.AtMost("cached responses", kept, MostKept));
        var latencyMs = run.Load.Streams[LoadProfile.CelebrityTraffic].P95Ms;
        report.Add(Bar.Within("p95 latency of the celebrity", latencyMs, baseline.LimitMs(100, roundTrips: 1)));
        report.Add(run.Shards);
        await stage.Client.SetCacheAsync(false, cancellationToken);
    }
}
