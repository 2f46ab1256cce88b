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
        await HeatSight.WaitForNoneAsync(stage.Client, cancellationToken);
        await stage.Client.SetCacheAsync(false, cancellationToken);
        await stage.Client.PostAsync(
            "/api/v1/gateway/cache", new { mode = "auto", ttlSeconds = 60 }, cancellationToken);
        var run = await stage.LoadAsync("hot keys only", "celebrity", null, cancellationToken);
        var kept = (await stage.Client.GetAsync("/stats", cancellationToken)).GetProperty("cache_size").GetInt32();
        report.Add(run.Load);
        report.Add(Bar.AtLeast("cache hits", 100 * run.Load.CacheHitRate, 60, "%"));
        report.Add(Bar.AtMost("cached responses", kept, MostKept));
        report.Add(Bar.AtMost(
            "p95 latency of the celebrity", run.Load.Streams[LoadProfile.CelebrityTraffic].P95Ms, 100, "ms"));
        report.Add(run.Shards);
        await stage.Client.SetCacheAsync(false, cancellationToken);
    }
}
