namespace Divvy.Coordination.Doctor;

/// <summary>One outcome of a check.</summary>
/// <param name="Status"><c>ok</c>; <c>note</c>: the check does not apply; <c>problem</c>; <c>skipped</c>: facts are
/// missing.</param>
/// <param name="Where">What it is about; null: the cluster.</param>
/// <param name="Message">What was found, or why the check was skipped.</param>
/// <param name="Advice">What to do about a problem.</param>
internal sealed record CheckResult(string Status, string? Where, string Message, string? Advice = null)
{
    public const string Ok = "ok";
    public const string Note = "note";
    public const string Problem = "problem";
    public const string Skipped = "skipped";

    /// <summary>One of <see cref="Diagnosis.Checks"/>.</summary>
    public string Check { get; init; } = "";

    /// <summary>From a warning of <c>divvy safe</c>, which ends with its remedy in parentheses.</summary>
    public static CheckResult OfClause(string where, string clause) =>
        clause.LastIndexOf(" (", StringComparison.Ordinal) is > 0 and var start && clause[(start + 2)..] is [_, .., ')']
            ? new(Problem, where, Sentence(clause[..start]), Sentence(clause[(start + 2)..^1]))
            : new(Problem, where, Sentence(clause));

    private static string Sentence(string clause) => $"{char.ToUpperInvariant(clause[0])}{clause[1..]}.";
}
