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
}
