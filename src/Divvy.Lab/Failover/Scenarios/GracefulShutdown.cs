using Divvy.Lab.Experiments;
using Divvy.Lab.Failover.Stages;

namespace Divvy.Lab.Failover.Scenarios;

/// <summary>SIGTERM to one instance under load: it drains. No request fails and it is over soon.</summary>
internal sealed class GracefulShutdown()
    : Scenario<LabStage>("drain", "graceful shutdown: one instance drains under load")
{
    private const double LongestDrainMs = 2_000;

    public override async Task RunAsync(LabStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        report.CompareWith(stage.Baseline);
        var load = await LabLoad.StartAsync(stage, stage.Baseline.PerSecond, cancellationToken);
        var leaving = stage.Instances[^1];
        var disturbance = stage.Disturb();
        var had = disturbance.ShardsOf(leaving.Id);
        report.Mark(TimeSpan.Zero, $"SIGTERM to {leaving.Id}, which holds {had.Count} shards");

        var code = await stage.DrainAsync(leaving);
        report.Mark(disturbance.Since(LabStage.NowNs), $"{leaving.Id} exited with {code}");
        await stage.SettleAsync(cancellationToken);
        var seen = await load.StopAsync(cancellationToken);

        var changes = disturbance.Changes(stage.Entries);
        report.Add(Bar.IsTrue("the process exited with 0", code == 0));
        report.Add(Bar.Within(
            "all active elsewhere after",
            disturbance.Since(changes[^1].ActivatedNs).TotalMilliseconds,
            stage.Baseline.HandoffLimitMs(LongestDrainMs)));
        report.Add(FailoverBars.FewestMoves(changes.Count, had.Count));
        report.RequireNoFailure(seen, stage.Baseline);
        report.RequireNoOverlap(stage, disturbance);
        report.DescribeChanges(stage, disturbance, changes);

        await stage.StartInstancesAsync(1, http: true, cancellationToken);
        await stage.SettleAsync(cancellationToken);
    }
}
