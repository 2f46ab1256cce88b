namespace Divvy.Core.Health;

/// <summary>The health of an instance, for the planner and for display.</summary>
/// <param name="Takes">Whether it may be given shards.</param>
/// <param name="Gives">Whether it may be asked to hand shards over.</param>
/// <param name="Failures">Failures since the last success.</param>
/// <param name="Error">The last error message. Empty if there is none.</param>
/// <param name="RetryInMs">The time until the next trial; 0 if none is pending.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct InstanceHealth(
    HealthState Takes, HealthState Gives, int Failures, string Error, long RetryInMs)
{
    /// <summary>Healthy: no failures are known.</summary>
    public static readonly InstanceHealth Well = new(HealthState.Well, HealthState.Well, 0, "", 0);
}
