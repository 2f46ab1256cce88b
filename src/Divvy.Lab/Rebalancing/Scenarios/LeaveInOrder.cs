using Divvy.Lab.Experiments;
using Divvy.Lab.Measurement;
using Divvy.Lab.Rebalancing.Stages;

namespace Divvy.Lab.Rebalancing.Scenarios;

/// <summary>A worker is told to stop: it hands its leases over to workers that have done this before. What is measured
/// is how long a handover takes, not how long a new process takes to compile the code of its first one.</summary>
internal sealed class LeaveInOrder() : Scenario<KclStage>("leave", "a worker leaves gracefully and comes back")
{
    private const double GapLimitMs = 250;

    public override async Task RunAsync(KclStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        report.CompareWith(stage.Baseline);
        var unfinished = stage.Settings.Shards + stage.Settings.Splits;
        await stage.WaitUntilSettledAsync(unfinished, cancellationToken);
        var duplicates = stage.Audit.Duplicates;
        var before = stage.Mark("a worker is told to stop");
        await stage.StopAsync(stage.Workers[^1]);
        await stage.WaitUntilSettledAsync(unfinished, cancellationToken);
        var gaps = stage.History.HandoffGaps(before).Order().ToList();
        var limitMs = stage.Baseline.LimitMs(GapLimitMs, KclBaseline.HandoffRoundTrips);
        report.Add(Bar.Within("longest handoff", gaps.Count == 0 ? double.NaN : gaps[^1], limitMs));
        report.Fact($"handoffs: {gaps.Count}, {Quantile.Describe(gaps)}");
        report.Add(Bar.None("records processed twice", stage.Audit.Duplicates - duplicates));
        await stage.StartWorkerAsync(InitialSetup.Workers + 3, [], cancellationToken);
        await stage.WaitUntilSettledAsync(unfinished, cancellationToken);
    }
}
