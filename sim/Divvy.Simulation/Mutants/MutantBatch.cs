using System.Diagnostics;
using Divvy.Simulation.Commands;

namespace Divvy.Simulation.Mutants;

/// <summary>Takes one mutant after the other: applies, builds, hunts, takes back.</summary>
/// <param name="build">Builds each.</param>
/// <param name="hunt">Runs each; null: they are only built.</param>
/// <param name="report">The file for the table; null: the usual one.</param>
internal sealed class MutantBatch(SimulatorBuild build, MutantHunt? hunt, string? report)
{
    /// <summary>0: every mutant was noticed. 1: some were not, or do not compile. 2: a mutant's file is wrong.</summary>
    public async Task<int> RunAsync(IReadOnlyCollection<string> names, CancellationToken cancellationToken)
    {
        try
        {
            var root = FindRoot();
            var all = MutantFile.LoadAll(Path.Combine(root, "sim", "mutants"));
            if (names.Except(all.Select(mutant => mutant.Name)).FirstOrDefault() is { } unknown)
                throw new FormatException($"there is no mutant {unknown} in sim/mutants");
            var place = Path.Combine(root, "artifacts", "mutants");
            var workspace = MutantWorkspace.Open(root, Path.Combine(place, "work"));
            var chosen = all.Where(mutant => names.Count == 0 || names.Contains(mutant.Name)).ToList();
            foreach (var mutant in chosen)
                MutantWorkspace.Texts(root, mutant);
            if (hunt is null)
                return await CheckAsync(chosen, workspace, cancellationToken).ConfigureAwait(false);
            if (await build.AllAsync(workspace.Place, cancellationToken).ConfigureAwait(false) is { } errors)
                throw new FormatException($"the simulator does not compile, without any mutant:\n{errors}");
            var program = MutantProgram.Copy(SimulatorBuild.Output(workspace.Place), Path.Combine(place, "program"));
            var trial = new MutantTrial(build, hunt, workspace, program, new(build, root, Path.Combine(place, "tests")));
            var commit = chosen.Count == all.Count ? await SimulatorBuild.DescribeCommitAsync(root, cancellationToken).ConfigureAwait(false) : null;
            return await HuntAsync(trial, chosen, all, report ?? Path.Combine(place, "table.md"), commit, cancellationToken).ConfigureAwait(false);
        }
        catch (FormatException wrong)
        {
            await Console.Error.WriteLineAsync($"divvy-sim: {wrong.Message}", CancellationToken.None)
                .ConfigureAwait(false);
            return SimulatorCommand.BadArguments;
        }
    }

    /// <summary>Leaves one mutant applied in a workspace of its own, in which sim/soak.sh builds real nodes.</summary>
    public static int Plant(IReadOnlyList<string> names)
    {
        try
        {
            var root = FindRoot();
            var mutant = MutantFile.LoadAll(Path.Combine(root, "sim", "mutants")).FirstOrDefault(one => names.SequenceEqual([one.Name]))
                ?? throw new FormatException("--plant needs the name of one mutant in sim/mutants");
            var workspace = MutantWorkspace.Open(root, Path.Combine(root, "artifacts", "mutants", "planted"));
            workspace.Apply(mutant);
            Console.WriteLine(workspace.Place);
            return SimulatorCommand.Clean;
        }
        catch (FormatException wrong)
        {
            Console.Error.WriteLine($"divvy-sim: {wrong.Message}");
            return SimulatorCommand.BadArguments;
        }
    }

    private async Task<int> CheckAsync(
        List<Mutant> chosen, MutantWorkspace workspace, CancellationToken cancellationToken)
    {
        var broken = 0;
        foreach (var mutant in chosen)
        {
            workspace.Apply(mutant);
            var errors = await build.AllAsync(workspace.Place, cancellationToken).ConfigureAwait(false);
            workspace.Restore();
            broken += errors is null ? 0 : 1;
            Console.WriteLine(errors is null ? $"{mutant.Name} compiles" : $"{mutant.Name} does not compile:\n{errors}");
        }

        Console.WriteLine($"{chosen.Count} mutants, {broken} do not compile");
        return broken == 0 ? SimulatorCommand.Clean : SimulatorCommand.Violated;
    }

    /// <summary>It writes the table after each mutant, so that an interrupted run keeps its results. Only a run of all mutants that
    /// has ended names its commit there.</summary>
    private static async Task<int> HuntAsync(
        MutantTrial trial, List<Mutant> chosen, IReadOnlyList<Mutant> all, string path, string? commit, CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        var table = MutantTable.Read(path);
        table.Keep(all.Select(mutant => mutant.Name));
        var survivors = 0;
        foreach (var mutant in chosen)
        {
            var began = Stopwatch.GetTimestamp();
            var outcome = await trial.RunAsync(mutant, cancellationToken).ConfigureAwait(false);
            Print(outcome, Stopwatch.GetElapsedTime(began));
            survivors += outcome.CaughtBy is null ? 1 : 0;
            table.Put(outcome);
            table.Commit = mutant == chosen[^1] ? commit : null;
            await File.WriteAllTextAsync(path, table.ToString(), cancellationToken).ConfigureAwait(false);
        }

        Console.WriteLine($"{chosen.Count} mutants, {survivors} not caught; the table is in {path}");
        return survivors == 0 ? SimulatorCommand.Clean : SimulatorCommand.Violated;
    }

    private static void Print(MutantOutcome outcome, TimeSpan took)
    {
        var text = outcome.CaughtBy is { } checker ? $"caught by \"{checker}\"" : "NOT CAUGHT";
        if (outcome.IsCaughtByAnother)
            text += $" and not by {string.Join(" or ", outcome.Mutant.Checkers)}";
        Console.WriteLine(FormattableString.Invariant($"{outcome.Mutant.Name}: {text} after {outcome.Seeds} seeds, {took.TotalSeconds:F0} s"));
        if (outcome.Violation is not "")
            Console.WriteLine($"  {outcome.Violation}");
    }

    private static string FindRoot()
    {
        for (var at = new DirectoryInfo(Directory.GetCurrentDirectory()); at is not null; at = at.Parent)
        {
            if (File.Exists(Path.Combine(at.FullName, "Divvy.slnx")))
                return at.FullName;
        }

        throw new FormatException("run it in the repository: Divvy.slnx is in no folder above this one");
    }
}
