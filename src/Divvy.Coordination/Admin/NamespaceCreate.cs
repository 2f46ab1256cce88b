using System.Text.Json.Serialization;

namespace Divvy.Coordination.Admin;

/// <summary>Body of <c>POST /api/v1/namespaces</c>. Omitted values use their defaults.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NamespaceCreate
{
    /// <summary>1 to 128 letters, digits, '-', '_', '.', ':'.</summary>
    public string? Name { get; init; }

    /// <summary><c>fixed</c> (default): equal ranges of the key space. <c>listed</c>: shards that are added and
    /// finished
    /// by name. Never changes.</summary>
    public string? Layout { get; init; }

    /// <summary>Number of shards, 1 to 1,000,000; never changes. Not for a listed namespace.</summary>
    public int? Shards { get; init; }

    /// <summary><c>exclusive</c> (default) or <c>affinity</c>; never changes.</summary>
    public string? Mode { get; init; }

    /// <summary><c>balanced</c> (default), <c>rendezvous</c> or <c>consistent-hash-bounded</c>.</summary>
    public string? Strategy { get; init; }

    /// <summary>Warm standbys per shard, 0 to 2.</summary>
    public int? Standbys { get; init; }

    /// <summary>Of those, how many serve reads of hot keys. Mode <c>affinity</c> only.</summary>
    public int? ReadReplicas { get; init; }

    /// <summary>How long an instance may be silent, in milliseconds, 1,000 to 3,600,000.</summary>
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
}
