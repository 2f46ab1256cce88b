using Divvy.Lab.Experiments;
using Divvy.Lab.Failover.Stages;

namespace Divvy.Lab.Failover.Scenarios;

/// <summary>Two instances join under load: no request fails, and no shard moves that did not have to.</summary>
internal sealed class ScaleUp() : Scenario<LabStage>("scale", "scale-up: two instances join under load")
{
    private const int Added = 2;

    public override async Task RunAsync(LabStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        report.CompareWith(stage.Baseline);
        var load = await LabLoad.StartAsync(stage, stage.Baseline.PerSecond, cancellationToken);
        var disturbance = stage.Disturb();
        report.Mark(TimeSpan.Zero, $"{Added} instances start beside {stage.Instances.Count}");

        var joined = await stage.StartInstancesAsync(Added, http: true, cancellationToken);
        report.Mark(disturbance.Since(LabStage.NowNs), "both have joined");
        await stage.SettleAsync(cancellationToken);
        var seen = await load.StopAsync(cancellationToken);

        var changes = disturbance.Changes(stage.Entries);
        var minimum = MoveMinimum.Count(disturbance.Counts, [.. stage.InstanceIds]);
        report.Add(FailoverBars.FewestMoves(changes.Count, minimum));
        report.Add(Bar.IsTrue("distributed evenly (most minus least at most 1)", stage.IsBalanced));
        report.RequireNoFailure(seen, stage.Baseline);
        report.RequireNoOverlap(stage, disturbance);
        report.DescribeChanges(stage, disturbance, changes);

        await stage.DrainAsync(joined);
        await stage.SettleAsync(cancellationToken);
    }
}
