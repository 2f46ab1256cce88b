using System.CommandLine;
using Divvy.Simulation.Interpreters;
using Divvy.Simulation.Runs;
using Divvy.Simulation.Shrinking;
using Divvy.Simulation.Timelines;

namespace Divvy.Simulation.Commands;

/// <summary><c>divvy-sim shrink</c>: the smallest run that still breaks the rule that a seed broke.</summary>
internal static class ShrinkCommand
{
    public static Command Create()
    {
        var seed = new Option<ulong>("--seed") { Description = "The seed of the run.", Required = true };
        var timeline = new Option<string?>("--timeline") { Description = "Write the small run's timeline to this file." };
        var tries = Tries();
        var matching = new Option<string?>("--finding")
        {
            Description = "Of entities: shrink the first finding that has this text. Default: the first one.",
        };
        var options = new RunOptions();
        var command = new Command("shrink", "Make a failing run smaller: fewer faults, fewer clients, shorter.")
        {
            seed, timeline, tries, matching,
        };
        options.AddTo(command);
        command.SetAction(parsed =>
        {
            var run = options.For(parsed.GetValue(seed), parsed);
            return run.Workload == WorkloadKind.Entities
                ? ShrinkScript(run, parsed.GetValue(matching), parsed.GetValue(timeline), parsed.GetValue(tries))
                : Shrink(run, parsed.GetValue(timeline), parsed.GetValue(tries));
        });
        return command;
    }

    public static Option<int> Tries() => new("--tries")
    {
        Description = "At most so many runs to make a failure smaller.",
        DefaultValueFactory = static _ => 500,
    };

    private static int ShrinkScript(SimulationOptions options, string? text, string? timeline, int tries)
    {
        var first = ScriptRun.Of(ProgramWorkload.ScriptOf(options));
        var finding = first.Findings.Find(one => $"{one}".Contains(text ?? "", StringComparison.Ordinal));
        if (finding is null)
        {
            Console.Error.WriteLine($"divvy-sim: seed {options.Seed} has no such finding: there is nothing to shrink");
            return SimulatorCommand.BadArguments;
        }

        var small = first.Shrink(finding, tries);
        Console.WriteLine(small.Describe(finding));
        return timeline is not null && !TimelineFile.TryWrite(timeline, small.Result) ? SimulatorCommand.BadArguments : SimulatorCommand.Violated;
    }

    private static int Shrink(SimulationOptions options, string? timeline, int tries)
    {
        var first = Run(options);
        if (first.Violations.Count == 0)
        {
            Console.Error.WriteLine($"divvy-sim: seed {options.Seed} breaks no rule: there is nothing to shrink");
            return SimulatorCommand.BadArguments;
        }

        var checker = first.Violations[0].Checker;
        Console.WriteLine($"seed {options.Seed} breaks \"{checker}\" with {first.Faults} faults: {options}");
        var shrinker = new Shrinker(
            candidate => Run(candidate).Violations.Any(violation => violation.Checker == checker), tries);
        var small = shrinker.Shrink(options, first);
        Console.WriteLine($"after {shrinker.Tried} runs: {ShrinkText.CommandOf(small)}");
        var result = Runs.Simulation.Run(small, Workloads.Of(small.Workload), keepTrace: true);
        Console.WriteLine(ResultText.Of(result));
        foreach (var violation in result.Violations)
            Console.WriteLine($"VIOLATION of \"{violation.Checker}\" at {violation.At.TotalSeconds:F6} s: {violation.Message}");
        return timeline is not null && !TimelineFile.TryWrite(timeline, result)
            ? SimulatorCommand.BadArguments
            : SimulatorCommand.Violated;
    }

    private static RunResult Run(SimulationOptions options) =>
        Runs.Simulation.Run(options, Workloads.Of(options.Workload), keepTrace: false);
}
