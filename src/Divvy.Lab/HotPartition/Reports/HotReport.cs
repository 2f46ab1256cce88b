using Divvy.Lab.Experiments;

namespace Divvy.Lab.HotPartition.Reports;

/// <summary>What a run of the lab came to.</summary>
/// <param name="Scenarios">In their order.</param>
/// <param name="Capacity">What one shard bears, for people.</param>
/// <param name="Folder">Where the report is.</param>
internal sealed record HotReport(IReadOnlyList<ScenarioReport> Scenarios, string Capacity, string? Folder)
{
    public Verdict Verdict => Verdicts.Of(Scenarios);

    public bool Passed => Verdict == Verdict.Pass;

    public ReportPages Pages(IReadOnlyList<ReportPicture> pictures) => new(
        "Hot partitions",
        $"Four data shards behind a gateway. Each handles {Capacity} and rejects requests when its queue is full.",
        Scenarios,
        pictures);
}
