namespace Divvy.Coordination.Safety;

/// <summary>Whether an instance or a server may be stopped now.</summary>
/// <param name="Answer"><c>yes</c>; <c>wait</c>: a temporary condition is in progress; <c>no</c>.</param>
/// <param name="Sentence">The verdict with its most important reason.</param>
/// <param name="Reasons">The most important first.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DeployVerdict(string Answer, string Sentence, IReadOnlyList<DeployReason> Reasons)
{
    public const string Yes = "yes";
    public const string Wait = "wait";
    public const string No = "no";
}
