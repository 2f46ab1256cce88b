namespace Divvy.Core.Health;

/// <summary>What an instance may be asked to do; the states of a circuit breaker.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum HealthState
{
    /// <summary>Healthy (circuit closed): no restrictions.</summary>
    Well,

    /// <summary>On trial (circuit half open): one shard at a time.</summary>
    OnTrial,

    /// <summary>Suspended (circuit open): no shards.</summary>
    Suspended,
}
