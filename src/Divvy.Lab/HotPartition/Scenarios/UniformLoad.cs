using Divvy.Lab.Experiments;
using Divvy.Lab.HotPartition.Stages;

namespace Divvy.Lab.HotPartition.Scenarios;

/// <summary>Part 4 of the runbook: everybody wants something else.</summary>
internal sealed class UniformLoad() : Scenario<HotStage>("uniform", "1,000 uniform keys: the shards share the load")
{
    public override async Task RunAsync(HotStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        var baseline = await stage.BaselineAsync(cancellationToken);
        var run = await stage.LoadAsync("uniform", "uniform", null, cancellationToken);
        report.Add(run.Load, baseline);
        report.Add(Bar.AtMost("share of the busiest shard", run.HottestShare, 35, "%"));
        report.Add(Bar.None("hot keys", run.Shards.Sum(shard => shard.HotKeys.Count)));
        report.Add(run.Shards);
    }
}
