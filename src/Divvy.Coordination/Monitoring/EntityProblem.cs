namespace Divvy.Coordination.Monitoring;

/// <summary>Something about a namespace's entities that needs an operator.</summary>
/// <param name="Id">Stays the same while the problem lasts.</param>
/// <param name="Text">A clause that names the namespace.</param>
/// <param name="Advice">What to do, as a clause.</param>
internal sealed record EntityProblem(string Id, string Text, string Advice)
{
    public const string Parked = "parked";
}
