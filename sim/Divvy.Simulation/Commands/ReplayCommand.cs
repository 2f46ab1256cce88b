using System.CommandLine;
using Divvy.Programs.Language;
using Divvy.Simulation.Interpreters;

namespace Divvy.Simulation.Commands;

/// <summary><c>divvy-sim replay</c>: scripts from files.</summary>
internal static class ReplayCommand
{
    public static Command Create()
    {
        var names = new Argument<string[]>("scripts")
        {
            Description = "Files with scripts.",
            Arity = ArgumentArity.OneOrMore,
        };
        var runs = new Option<bool>("--runs") { Description = "Print each run of a method, with what it has seen." };
        var lines = new Option<bool>("--lines") { Description = "Print everything that happened in the cluster." };
        var command = new Command("replay", "Run scripts of programs, and print what the model finds.") { names, runs, lines };
        command.SetAction(parsed => parsed.GetValue(names)!.Max(name => Replay(name, parsed.GetValue(runs), parsed.GetValue(lines))));
        return command;
    }

    private static int Replay(string name, bool printsRuns, bool printsLines)
    {
        if (Read(name) is not { } script)
            return SimulatorCommand.BadArguments;
        var run = ScriptRun.Of(script, printsLines);
        foreach (var line in run.Result.Lines)
            Console.WriteLine(line);
        if (printsRuns)
            Console.WriteLine(run.Verdict?.Describe());
        var findings = run.Findings;
        foreach (var finding in findings)
            Console.WriteLine($"{name}: FAILED: {finding}");
        if (findings.Count == 0)
            Console.WriteLine($"{name}: no finding in {run.Verdict!.Turns} turns");
        return findings.Count > 0 ? SimulatorCommand.Violated : SimulatorCommand.Clean;
    }

    /// <summary>Null: it cannot be read, and the cause is printed.</summary>
    private static Script? Read(string name)
    {
        try
        {
            var script = Script.Parse(File.ReadAllText(name));
            return script.Steps.Count > 0 ? script : throw new FormatException("the script has no steps");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or FormatException or ArgumentException)
        {
            Console.Error.WriteLine($"divvy-sim: {name}: {failure.Message}");
            return null;
        }
    }
}
