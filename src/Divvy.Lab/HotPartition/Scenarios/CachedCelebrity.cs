using Divvy.Lab.Experiments;
using Divvy.Lab.HotPartition.Stages;

namespace Divvy.Lab.HotPartition.Scenarios;

/// <summary>Part 7 of the runbook: the same load, answered from the gateway's memory.</summary>
internal sealed class CachedCelebrity()
    : Scenario<HotStage>("caching", "the same with a cache: the shards share what is left")
{
    public override async Task RunAsync(HotStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        var baseline = await stage.BaselineAsync(cancellationToken);
        // The profile turns the cache on.
        var run = await stage.LoadAsync("with cache", "with-caching", null, cancellationToken);
        report.Add(run.Load, baseline);
        // Each key is read from its shard once; how many that are depends on how long the load runs.
        report.Add(Bar.AtLeast("cache hits", 100 * run.Load.CacheHitRate, 75, "%"));
        report.Add(Bar.AtMost("share of the busiest shard", run.HottestShare, 40, "%"));
        report.Add(run.Shards);
    }
}
