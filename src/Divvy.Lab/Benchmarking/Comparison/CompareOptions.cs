using System.CommandLine;
using Divvy.Commands.Parsing;

namespace Divvy.Lab.Benchmarking.Comparison;

/// <summary>The options of <c>divvy bench compare</c>.</summary>
internal sealed class CompareOptions
{
    /// <summary>What Debian's etcd 3.4 did alone on the machine the project was measured on.</summary>
    private const int StandardIdleRate = 18_000;

    private const int QuickRepetitions = 3;
    private const int QuickShorter = 5;
    private const int QuickWarmUp = 20_000;

    private readonly Option<string?> cells = TypedOption.Text(
        "--cells", "NAME[,NAME]",
        "Only cells whose names begin with one of these: "
        + $"{string.Join(", ", ComparisonCell.All.Select(cell => cell.Name))}.");

    private readonly Option<int> repetitions = TypedOption.Number(
        "--repetitions", 5, 1, 100, "Runs of each cell against each server.");

    private readonly Option<bool> quick = TypedOption.Flag(
        "--quick", $"{QuickRepetitions} short runs of each cell, as a smoke test; do not quote the results.");

    private readonly Option<string?> folder = TypedOption.Text(
        "--folder", "DIR",
        "The servers' data directory during the run, on the disk to be measured. "
            + "Default: the system's temporary directory.");

    private readonly Option<string> etcd = TypedOption.Text("--etcd", "etcd", "PROGRAM", "The etcd to compare with.");

    private readonly Option<int> idleRate = TypedOption.Number(
        "--idle-rate", StandardIdleRate, 0, int.MaxValue,
        "The puts per second of etcd at 100 clients and 10 connections when this machine is idle; "
            + "a warning is printed if a run is far from that.");

    private readonly Option<bool> calibrate = TypedOption.Flag(
        "--calibrate", "Compare etcd with itself: the ratios' distance from 1 is this machine's noise.");

    private readonly Option<string?> before = TypedOption.Text(
        "--before", "PROGRAM", "Compare with another build of divvy instead of etcd.");

    public CompareOptions() => cells.Validators.Add(result =>
    {
        foreach (var name in TypedOption.Split(result.GetValueOrDefault<string?>()))
        {
            if (ComparisonCell.Matching([name]).Count == 0)
                result.AddError($"no cell begins with '{name}'; try --help.");
        }
    });

    /// <summary>Where every run is written to as well.</summary>
    public Option<string?> Json { get; } = TypedOption.Text("--json", "FILE", "Also write every run here.");

    public IEnumerable<Option> All => [cells, repetitions, quick, Json, folder, etcd, before, idleRate, calibrate];

    public ComparisonSettings Read(ParseResult parsed)
    {
        var program = parsed.GetRequiredValue(etcd);
        string[] wanted = TypedOption.Split(parsed.GetValue(cells));
        var settings = new ComparisonSettings
        {
            Baseline = parsed.GetValue(before) is { } other
                ? Contender.Divvy(other, "before")
                : Contender.Etcd(program),
            Candidate = parsed.GetValue(calibrate) ? Contender.Etcd(program, "etcd again") : Contender.Divvy(),
            Cells = wanted.Length == 0 ? ComparisonCell.All : ComparisonCell.Matching(wanted),
            Repetitions = parsed.GetValue(repetitions),
            IdleRate = parsed.GetValue(before) is null ? parsed.GetValue(idleRate) : 0,
            Folder = parsed.GetValue(folder) ?? Path.GetTempPath(),
        };
        if (!parsed.GetValue(quick))
            return settings;
        return settings with
        {
            Repetitions = QuickRepetitions,
            Shorter = QuickShorter,
            WarmUpPuts = QuickWarmUp,
        };
    }
}
