using Divvy.Commands.Streams.Leases;
using Divvy.Lab.Experiments;
using Divvy.Lab.Rebalancing.Stages;

namespace Divvy.Lab.Rebalancing.Scenarios;

/// <summary>The guide's cap on 20 shards. The first worker has a strict cap of 6, and two more have the formula. The
/// first two steps end unevenly, which they would not do without the caps.</summary>
internal sealed class CapLeases() : Scenario<KclStage>("cap", "a strict cap of 6, then min(10, shards / workers)")
{
    private const int StrictMax = 6;
    private const int FormulaMax = 10;

    private static readonly string[] strict = ["--max-leases", $"{StrictMax}", "--strict-cap"];
    private static readonly string[] formula = ["--max-leases", $"{FormulaMax}", "--even-share"];

    public override async Task RunAsync(KclStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        stage.Mark("a worker with a strict cap starts");
        var first = await stage.StartWorkerAsync(1, strict, cancellationToken);
        var look = await WaitAsync(stage, workers: 1, unread: stage.Settings.Shards - StrictMax, cancellationToken);
        report.Add(Bar.IsTrue($"the strict worker reads 6 of 20 shards (it is {look.Counts})", look.Counts == "6"));
        await RequireWarningAsync(stage, report, first, "not read because of the strict cap", cancellationToken);

        stage.Mark("a worker with the formula starts");
        var second = await stage.StartWorkerAsync(2, formula, cancellationToken);
        look = await WaitAsync(stage, workers: 2, unread: 0, cancellationToken);
        report.Add(Bar.IsTrue($"14/6, so that no shard is unread (it is {look.Counts})", look.Counts == "14/6"));
        await RequireWarningAsync(stage, report, second, "held above the cap", cancellationToken);

        stage.Mark("another one starts");
        await stage.StartWorkerAsync(3, formula, cancellationToken);
        look = await stage.WaitUntilSettledAsync(stage.Settings.Shards, cancellationToken);
        var cap = CapAnalysis.Of(look.Leases, FormulaMax, isEvenShare: true);
        report.Add(Bar.None($"workers above {cap.Formula} = {cap.Limit} (it is {look.Counts})", cap.Above.Count));
        report.Add(Bar.AtMost("most shards that the strict worker read at once", MostAtOnce(stage, first), StrictMax));
        foreach (var line in LeaseText.Monitor(look.Leases).Concat(cap.Describe()))
            report.Fact(line);
    }

    /// <summary>Waits until so many workers read all shards but the unread ones, and no lease is moving.</summary>
    private static Task<LeaseLook> WaitAsync(
        KclStage stage, int workers, int unread, CancellationToken cancellationToken) => stage.WaitAsync(
        $"{workers} workers leave at most {unread} shards unread",
        look => look.Leases.Workers.Count == workers
            && look.Leases.Assigned >= stage.Settings.Shards - unread
            && look.Leases.Workers.All(worker => worker.Count == stage.History.Count(worker.Worker))
            && look.Leases.Unfinished.All(lease => lease.YieldingOwner is null),
        cancellationToken);

    private static async Task RequireWarningAsync(
        KclStage stage, ScenarioReport report, KclWorker worker, string phrase, CancellationToken cancellationToken)
    {
        await stage.WaitAsync($"{worker.Id} logs '{phrase}'", _ => stage.HasLogged(worker, phrase), cancellationToken);
        report.Fact($"{worker.Id} has logged '{phrase}'");
    }

    private static int MostAtOnce(KclStage stage, KclWorker worker)
    {
        var holds = stage.History.All.Where(hold => hold.Worker == worker.Id).ToList();
        return holds.Max(one => holds.Count(other => other.FromMs <= one.FromMs && !(other.ToMs <= one.FromMs)));
    }
}
