using Divvy.Lab.Experiments;
using Divvy.Lab.Rebalancing.Stages;

namespace Divvy.Lab.Rebalancing.Scenarios;

/// <summary>Nothing happens: what do the leases cost? A renewal is a write that says only that the owner lives; the
/// KCL makes one for each lease and 3.3 s.</summary>
internal sealed class SteadyLeases(string name, string title, Func<KclSettings, int> unfinished)
    : Scenario<KclStage>(name, title)
{
    private static readonly TimeSpan during = TimeSpan.FromSeconds(20);

    public override async Task RunAsync(KclStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        await stage.WaitUntilSettledAsync(unfinished(stage.Settings), cancellationToken);
        stage.Mark("nothing happens");
        var cost = await stage.MeasureCostAsync(during, cancellationToken);
        var allStayed = cost.Leases == unfinished(stage.Settings);
        report.Add(Bar.IsTrue($"no lease moved meanwhile ({cost.Leases} stayed)", allStayed).UnlessOverloaded());
        report.Add(Bar.AtMost("renewals for each lease and day", cost.RenewalsPerLeaseDay, LeaseCost.RenewalsOfKcl));
        report.Fact($"{cost}");
    }
}
