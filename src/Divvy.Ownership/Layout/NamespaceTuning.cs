using System.Text.Json.Serialization;

namespace Divvy.Coordination.Layout;

/// <summary>The optional numeric settings of a namespace. The stored configuration and the requests that create and
/// change a namespace share them. Null means that a setting is not specified.</summary>
/// <remarks>Older servers reject a request that has a property which they do not know. So a new setting must not be
/// written when it is null, as <see cref="TargetRequests"/> is not.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record NamespaceTuning
{
    /// <summary>How long an instance can be unresponsive before its session expires. Default: the server's
    /// setting.</summary>
    public int? SessionTtlMs { get; init; }

    /// <summary>The maximum number of concurrent planned moves. Default: 64.</summary>
    public int? MaxMovesInFlight { get; init; }

    /// <summary>The maximum number of concurrent moves to or from one instance. Default: 16.</summary>
    public int? MaxMovesPerInstance { get; init; }

    /// <summary>How long the next owner can prepare before the move is canceled. Default: 60,000.</summary>
    public int? PrepareTimeoutMs { get; init; }

    /// <summary>How long a new owner can take to activate a shard before the shard moves back. Default:
    /// 10,000.</summary>
    public int? ActivationTimeoutMs { get; init; }

    /// <summary>How long an owner can take to release a shard before it is reported (exclusive) or replaced (affinity).
    /// Default: 10,000.</summary>
    public int? YieldTimeoutMs { get; init; }

    /// <summary>On how many shards in a row an instance can fail before it is suspended. Default: 2.</summary>
    public int? HealthFailures { get; init; }

    /// <summary>The length of the first suspension. Default: 1,000.</summary>
    public int? HealthPauseMs { get; init; }

    /// <summary>The maximum length of a suspension. Default: 31,000.</summary>
    public int? HealthMaxPauseMs { get; init; }

    /// <summary>How long an instance that failed on a shard is avoided for that shard. Default: 120,000.</summary>
    public int? PenaltyMs { get; init; }

    /// <summary>How far an instance can exceed its share of the load, in percent, 1 to 100. Default: 10.</summary>
    public int? LoadTolerance { get; init; }

    /// <summary>The weight of the request rate in a shard's load, 0 to 100. Default: 1.</summary>
    public int? RequestWeight { get; init; }

    /// <summary>The weight of request time in a shard's load, 0 to 100. Default: 1.</summary>
    public int? BusyWeight { get; init; }

    /// <summary>Requests per second per instance, for autoscaling, or 0 for no target.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? TargetRequests { get; init; }

    /// <summary>Concurrent requests per instance, for autoscaling, or 0 for no target.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? TargetBusy { get; init; }

    /// <summary>How long after a move a shard is excluded from rebalancing. Default: 60,000.</summary>
    public int? MoveCooldownMs { get; init; }

    /// <summary>The multiple of the mean load at which a shard is split, 2 to 1000, or 0 for never.
    /// Default: 3.</summary>
    public int? SplitAt { get; init; }

    /// <summary>How long neighbors must be cold before they are merged. Default: 60,000.</summary>
    public int? MergeAfterMs { get; init; }
}
