namespace Divvy.Programs.Running;

/// <summary>A cluster makes no progress, so a script cannot continue.</summary>
/// <param name="problem">What does not happen, in the same words each time.</param>
/// <param name="details">What shows it.</param>
/// <param name="entity">Where it shows; empty: in the cluster as a whole.</param>
public sealed class StuckException(string problem, string details, string entity = "") : TimeoutException(details)
{
    public string Problem => problem;

    public string Entity => entity;
}
