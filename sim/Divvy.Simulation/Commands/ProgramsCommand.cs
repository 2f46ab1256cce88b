using System.CommandLine;
using Divvy.Programs.Findings;
using Divvy.Programs.Language;
using Divvy.Simulation.Interpreters;
using Divvy.Simulation.Runs;

namespace Divvy.Simulation.Commands;

/// <summary><c>divvy-sim programs</c>: generated programs, with their coverage, and a small script for each failure.</summary>
internal static class ProgramsCommand
{
    public static Command Create()
    {
        var range = new Argument<string>("range") { Description = "The seeds, FIRST..LAST, or a file with one in each line." };
        var tries = ShrinkCommand.Tries();
        var with = new Option<Op[]>("--with") { Description = "Run only the seeds that have this fault or command. Repeat it for alternatives." };
        var command = new Command("programs", "Run generated programs on entities; shrink what fails, and require that all features meet.")
        {
            range, tries, with,
        };
        command.SetAction(parsed =>
        {
            if (SeedList.Parse(parsed.GetValue(range)!, out var error) is { } seeds)
                return Run(seeds.Select(entry => entry.Seed), parsed.GetValue(tries), parsed.GetValue(with) ?? []);
            Console.Error.WriteLine($"divvy-sim: {error}");
            return SimulatorCommand.BadArguments;
        });
        return command;
    }

    private static int Run(IEnumerable<ulong> seeds, int tries, Op[] wanted)
    {
        var tally = new Tally();
        var effort = default(Effort);
        HashSet<(string Check, string Problem)> kinds = [];
        foreach (var seed in seeds)
        {
            var script = ProgramWorkload.ScriptOf(SimulationOptions.Draw(seed, WorkloadKind.Entities));
            if (wanted.Length > 0 && !script.Steps.Any(step => wanted.Contains(step.Instruction.Op)))
                continue;
            var run = ScriptRun.Of(script);
            effort += new Effort(run.Result.Simulated, run.Result.Processor);
            if (run.Verdict is not null)
                tally.Add(run.Verdict);
            foreach (var failure in run.Findings.DistinctBy(finding => (finding.Check, finding.Problem)))
            {
                Console.WriteLine($"FAILED seed {seed}: {failure}");
                if (kinds.Add((failure.Check, failure.Problem)) && tries > 0)
                    Console.WriteLine($"\n{run.Shrink(failure, tries).Describe(failure)}\n");
            }
        }

        Console.WriteLine(tally);
        Console.WriteLine($"{effort}, and {tally.Programs / effort.Processor.TotalSeconds:F0} programs per second");
        if (tally.MissingPairs is [_, ..] missing)
            Console.WriteLine($"FAILED: {missing.Count} pairs of features never met in one entity, such as {string.Join(", ", missing.Take(10))}");
        return kinds.Count == 0 && tally.MissingPairs.Count == 0 ? SimulatorCommand.Clean : SimulatorCommand.Violated;
    }
}
