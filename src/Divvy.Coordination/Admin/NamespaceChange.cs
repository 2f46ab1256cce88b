using System.Text.Json.Serialization;

namespace Divvy.Coordination.Admin;

/// <summary>Body of <c>PATCH /api/v1/namespaces/{ns}</c>. Omitted values are unchanged. Layout, shards and mode are
/// immutable; changes to them are rejected (R10).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NamespaceChange
{
    public string? Layout { get; init; }

    public int? Shards { get; init; }

    public string? Mode { get; init; }

    public string? Strategy { get; init; }

    public int? Standbys { get; init; }

    /// <summary>How many of the standbys serve reads of hot keys. Mode <c>affinity</c> only.</summary>
    public int? ReadReplicas { get; init; }

    public int? SessionTtlMs { get; init; }

    public int? MaxMovesInFlight { get; init; }

    public int? MaxMovesPerInstance { get; init; }

    public int? PrepareTimeoutMs { get; init; }

    public int? ActivationTimeoutMs { get; init; }

    public int? YieldTimeoutMs { get; init; }

    public int? HealthFailures { get; init; }

    public int? HealthPauseMs { get; init; }

    public int? HealthMaxPauseMs { get; init; }

    public int? PenaltyMs { get; init; }

    /// <summary>How far above its share of the load an instance may be, in percent, 1 to 100.</summary>
    public int? LoadTolerance { get; init; }

    /// <summary>How much requests count in a shard's load, 0 to 100.</summary>
    public int? RequestWeight { get; init; }

    /// <summary>How much the time that requests take counts, 0 to 100.</summary>
    public int? BusyWeight { get; init; }

    /// <summary>The requests per second that one instance should handle; 0: no target. Older servers reject this
    /// property.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? TargetRequests { get; init; }

    /// <summary>The same for concurrent requests.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? TargetBusy { get; init; }

    /// <summary>How long after a move a shard is excluded from rebalancing.</summary>
    public int? MoveCooldownMs { get; init; }

    /// <summary>Layout <c>ranges</c>: from how many times the mean load of a shard on one is split, 2 to 1000; 0:
    /// never.</summary>
    public int? SplitAt { get; init; }

    /// <summary>How long neighbours must have been cold before they are merged.</summary>
    public int? MergeAfterMs { get; init; }

    /// <summary>Whether rebalancing moves need an operator's approval. Older servers reject this property.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Approval { get; init; }
}
