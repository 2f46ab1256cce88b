using Divvy.Lab.Experiments;

namespace Divvy.Lab.EtcdLab;

/// <summary>What a run of the lab came to.</summary>
/// <param name="Subject">What it ran on.</param>
/// <param name="Scenarios">Those that were run, in their order.</param>
/// <param name="LeftOut">Scenarios and parts that were not, and why.</param>
internal sealed record EtcdReport(
    string Subject, IReadOnlyList<ScenarioReport> Scenarios, IReadOnlyList<string> LeftOut)
{
    public Verdict Verdict => Verdicts.Of(Scenarios);

    public bool Passed => Verdict == Verdict.Pass;

    public ReportPages Pages(IReadOnlyList<ReportPicture> pictures) => new(
        "The etcd lab",
        $"{Subject}. The numbers above a chart are the steps of its scenario."
            + string.Concat(LeftOut.Select(part => $" Left out: {part}.")),
        Scenarios,
        pictures);
}
