namespace Divvy.Coordination.Safety;

/// <summary>Whether an instance or a server may be stopped now.</summary>
/// <param name="Answer"><c>yes</c>; <c>wait</c>: something is under way that ends by itself; <c>no</c>.</param>
/// <param name="Sentence">The answer with its weightiest reason.</param>
/// <param name="Reasons">The weightiest first.</param>
public sealed record DeployVerdict(string Answer, string Sentence, IReadOnlyList<DeployReason> Reasons)
{
    public const string Yes = "yes";
    public const string Wait = "wait";
    public const string No = "no";
}
