using System.Text.Json.Serialization;
using Divvy.Core.Assignment;
using Divvy.Core.Health;
using Divvy.Core.Keys;
using Divvy.Core.Planning;

namespace Divvy.Coordination.Layout;

/// <summary>What is configured for one namespace, as it is in the store. Immutable; <see cref="Layout"/>,
/// <see cref="Mode"/> and <see cref="Shards"/> never change during a namespace's life (R10).</summary>
public sealed record NamespaceConfig
{
    public const int DefaultShards = 20;

    /// <summary>How the namespace comes by its shards.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public NamespaceLayout Layout { get; init; }

    /// <summary>Layout <c>ranges</c>: its first shards are all there. From then on none comes but from
    /// others.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool LaidOut { get; init; }

    /// <summary>Number of equal ranges the key space is cut into, at first; 0 in a listed namespace, where no shard is
    /// missing that
    /// was not added.</summary>
    public int Shards { get; init; } = DefaultShards;

    public OwnershipMode Mode { get; init; } = OwnershipMode.Exclusive;

    public PlacementStrategy Strategy { get; init; } = PlacementStrategy.Balanced;

    /// <summary>Warm standbys per shard, 0 to 2.</summary>
    public int Standbys { get; init; }

    /// <summary>Of those, how many serve reads of hot keys beside the owner. Mode <c>affinity</c> only.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int ReadReplicas { get; init; }

    /// <summary>How long an instance may be silent before its session expires; null: the server's default.</summary>
    public int? SessionTtlMs { get; init; }

    /// <summary>Planned moves in progress at the same time; null: the planner's default.</summary>
    public int? MaxMovesInFlight { get; init; }

    /// <summary>Of those, how many one instance takes part in; null: the planner's default.</summary>
    public int? MaxMovesPerInstance { get; init; }

    /// <summary>How long the next owner of a planned move may prepare before the move is given up; null: the core's
    /// default.</summary>
    public int? PrepareTimeoutMs { get; init; }

    /// <summary>How long a new owner may take until it serves, before the shard goes back to whoever served it last;
    /// null: the core's default.</summary>
    public int? ActivationTimeoutMs { get; init; }

    /// <summary>How long an owner may take to yield before it is reported (exclusive) or overruled (affinity); null:
    /// the core's default.</summary>
    public int? YieldTimeoutMs { get; init; }

    /// <summary>On how many shards in a row an instance that serves may fail before it gets none for a while; null: the
    /// core's default.</summary>
    public int? HealthFailures { get; init; }

    /// <summary>The length of the first suspension; null: the core's default.</summary>
    public int? HealthPauseMs { get; init; }

    /// <summary>The longest; null: the core's default.</summary>
    public int? HealthMaxPauseMs { get; init; }

    /// <summary>How long an instance that failed on a shard is not chosen for it again; null: the core's
    /// default.</summary>
    public int? PenaltyMs { get; init; }

    /// <summary>How far above its share of the load an instance may be, in percent; null: the planner's
    /// default.</summary>
    public int? LoadTolerance { get; init; }

    /// <summary>How much requests count in a shard's load, relative to the other weight; null: the planner's
    /// default.</summary>
    public int? RequestWeight { get; init; }

    /// <summary>How much the time that requests take counts; null: the planner's default.</summary>
    public int? BusyWeight { get; init; }

    /// <summary>How long after a move a shard is excluded from rebalancing; null: the core's default.</summary>
    public int? MoveCooldownMs { get; init; }

    /// <summary>From how many times the mean load of a shard on one is split; 0: never. Null: the core's
    /// default.</summary>
    public int? SplitAt { get; init; }

    /// <summary>How long neighbours must have been cold before they are merged; null: the core's default.</summary>
    public int? MergeAfterMs { get; init; }

    /// <summary>Moves for the sake of balance wait for an operator.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NeedsApproval { get; init; }

    /// <summary>The moves that were approved last, done or not.</summary>
    public IReadOnlyList<ApprovedMove>? Approved { get; init; }

    /// <summary>The mode that an operator wants of all gateways' caches; null: each has its own.</summary>
    public string? GatewayCache { get; init; }

    /// <summary>Keys about which gateways do nothing when they are hot.</summary>
    public IReadOnlyList<string>? UncooledKeys { get; init; }

    /// <summary>The namespace is being removed: its shards close, then the configuration goes (R9).</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Deleting { get; init; }

    /// <summary>A namespace whose shards are added by name.</summary>
    public static NamespaceConfig Listed { get; } = new() { Layout = NamespaceLayout.Listed, Shards = 0 };

    /// <summary>What the planner is asked for.</summary>
    public PlannerPolicy ToPolicy()
    {
        var defaults = new PlannerPolicy();
        return defaults with
        {
            Strategy = Strategy,
            Standbys = Standbys,
            MaxMovesInFlight = MaxMovesInFlight ?? defaults.MaxMovesInFlight,
            MaxMovesPerInstance = MaxMovesPerInstance ?? defaults.MaxMovesPerInstance,
            LoadTolerance = LoadTolerance / 100.0 ?? defaults.LoadTolerance,
            RequestWeight = RequestWeight ?? defaults.RequestWeight,
            BusyWeight = BusyWeight ?? defaults.BusyWeight,
        };
    }

    /// <summary>When shards are split and merged.</summary>
    public ReshapePolicy ToReshaping()
    {
        var defaults = new ReshapePolicy { LeastShards = Shards };
        return defaults with
        {
            SplitAt = SplitAt ?? defaults.SplitAt,
            MergeAfterMs = MergeAfterMs ?? defaults.MergeAfterMs,
            Weights = ToPolicy(),
        };
    }

    /// <summary>How long a move may stay in a phase.</summary>
    public MoveDeadlinesOptions ToDeadlines()
    {
        var defaults = new MoveDeadlinesOptions();
        return defaults with
        {
            PrepareTimeoutMs = PrepareTimeoutMs ?? defaults.PrepareTimeoutMs,
            ActivationTimeoutMs = ActivationTimeoutMs ?? defaults.ActivationTimeoutMs,
            YieldTimeoutMs = YieldTimeoutMs ?? defaults.YieldTimeoutMs,
        };
    }

    /// <summary>When an instance that fails gets no more shards.</summary>
    public HealthPolicy ToHealth()
    {
        var defaults = new HealthPolicy();
        return defaults with
        {
            Failures = HealthFailures ?? defaults.Failures,
            PauseMs = HealthPauseMs ?? defaults.PauseMs,
            MaxPauseMs = HealthMaxPauseMs ?? defaults.MaxPauseMs,
            PenaltyMs = PenaltyMs ?? defaults.PenaltyMs,
            CooldownMs = MoveCooldownMs ?? defaults.CooldownMs,
        };
    }
}
