using Divvy.Lab.Experiments;
using Divvy.Lab.HotPartition.Stages;

namespace Divvy.Lab.HotPartition.Scenarios;

/// <summary>Part 5 of the runbook: few keys get most requests, as in life.</summary>
internal sealed class ZipfianLoad() : Scenario<HotStage>("zipfian", "few keys get most requests: hot keys appear")
{
    private const string First = "user-0";

    public override async Task RunAsync(HotStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        var baseline = await stage.BaselineAsync(cancellationToken);
        var run = await stage.LoadAsync("zipfian", "zipfian", null, cancellationToken);
        report.Add(run.Load, baseline);
        report.Add(Bar.IsTrue(
            $"{First} is named as hot", run.Shards.Any(shard => shard.HotKeys.Any(key => key.Key == First))));
        report.Add(Bar.AtLeast("share of the busiest shard", run.HottestShare, 35, "%"));
        report.Add(run.Shards);
    }
}
