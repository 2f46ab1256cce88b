using Divvy.Lab.Experiments;
using Divvy.Lab.Failover.Stages;

namespace Divvy.Lab.Failover.Scenarios;

/// <summary>kill -9 of one instance: its shards are active elsewhere one second after its session's time to live.
/// </summary>
internal sealed class KillInstance() : Scenario<LabStage>("kill", "ungraceful failure: kill -9 of one instance")
{
    private static readonly TimeSpan Allowance = TimeSpan.FromSeconds(1);

    public override async Task RunAsync(LabStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        report.CompareWith(stage.Baseline);
        var victim = stage.Instances[0];
        var disturbance = stage.Disturb();
        var had = disturbance.ShardsOf(victim.Id);
        report.Mark(TimeSpan.Zero, $"kill -9 of {victim.Id}, which holds {had.Count} shards");

        await stage.KillAsync(victim);
        await stage.WaitAsync(
            "every shard of the killed instance is active elsewhere",
            () => stage.Board.Holders.Count == stage.Shards,
            cancellationToken);
        await stage.SettleAsync(cancellationToken);

        var changes = disturbance.Changes(stage.Entries);
        var bar = LabSettings.SessionTtl + Allowance;
        report.Add(Bar.Within(
            "all active elsewhere after",
            disturbance.Since(changes[^1].ActivatedNs).TotalMilliseconds,
            stage.Baseline.HandoffLimitMs(bar.TotalMilliseconds)));
        report.Add(FailoverBars.FewestMoves(changes.Count, had.Count));
        report.RequireNoOverlap(stage, disturbance);
        report.DescribeChanges(stage, disturbance, changes);

        await stage.StartInstancesAsync(1, http: true, cancellationToken);
        await stage.SettleAsync(cancellationToken);
    }
}
