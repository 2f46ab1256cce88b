using Divvy.Commands.Output;

namespace Divvy.Lab.Experiments;

/// <summary>Combines verdicts, and turns them into words and exit codes.</summary>
internal static class Verdicts
{
    /// <summary>The end of each lab command's description.</summary>
    public const string ExitCodes = "exit code 1 if a target is missed, 7 if the machine is overloaded.";

    /// <summary>A lab that has run no scenario has failed.</summary>
    public static Verdict Of(IEnumerable<ScenarioReport> scenarios) =>
        scenarios.Select(scenario => scenario.Verdict).DefaultIfEmpty(Verdict.Fail).Max();

    public static string ToHeading(this Verdict verdict) => verdict.ToString().ToUpperInvariant();

    /// <summary>In a list of checks, only a failure is in capitals.</summary>
    public static string ToWord(this Verdict verdict) => verdict switch
    {
        Verdict.Pass => "pass",
        Verdict.Overloaded => "overloaded",
        _ => "FAIL",
    };

    public static ExitCode ToExitCode(this Verdict verdict) => verdict switch
    {
        Verdict.Pass => ExitCode.Ok,
        Verdict.Overloaded => ExitCode.Overloaded,
        _ => ExitCode.Failed,
    };
}
