using Divvy.Programs.Findings;
using Divvy.Programs.Generation;
using Divvy.Programs.Language;
using Divvy.Simulation.Runs;

namespace Divvy.Simulation.Interpreters;

/// <summary>A script that has run in the simulator.</summary>
/// <param name="Script">The script.</param>
/// <param name="Result">The simulation's result.</param>
/// <param name="Verdict">The model's verdict; null: an exception has ended the run.</param>
internal sealed record ScriptRun(Script Script, RunResult Result, Verdict? Verdict)
{
    /// <summary>Those of the model, and the violations that the simulator's own checkers have seen.</summary>
    public List<Finding> Findings
    {
        get
        {
            var ofModel = Verdict?.Findings ?? [];
            var others = Result.Violations.Where(violation => !ofModel.Any(finding => finding.Message == violation.Message));
            return [.. others.Select(violation => new Finding(violation.Checker, "seen by the simulator", "", violation.Message)), .. ofModel];
        }
    }

    public static ScriptRun Of(Script script, bool keepTrace = false)
    {
        var workload = new ProgramWorkload(script);
        var result = Runs.Simulation.Run(SimulationOptions.Draw(script.Seed, WorkloadKind.Entities), workload, keepTrace);
        return new(script, result, workload.Verdict);
    }

    /// <summary>Returns the run of a smaller script that has the same kind of finding.</summary>
    public ScriptRun Shrink(Finding finding, int tries)
    {
        var shrinker = new ScriptShrinker(candidate => Of(candidate).FindLike(finding) is not null, tries);
        return Of(shrinker.Shrink(Script, finding.Entity), keepTrace: true);
    }

    /// <summary>The text of a file that <c>divvy-sim replay</c> runs, with a finding as its comment.</summary>
    public string Describe(Finding finding) => $"# {FindLike(finding)}\n{Script}";

    private Finding? FindLike(Finding other) =>
        Findings.Find(one => (one.Check, one.Problem) == (other.Check, other.Problem));
}
