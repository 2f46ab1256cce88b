using System.Collections.Immutable;
using Divvy.Core.Assignment;
using Divvy.Core.Health;
using Divvy.Core.Identity;

namespace Divvy.Core.Planning;

/// <summary>What the planner needs to know of a shard record.</summary>
/// <param name="Shard">The shard.</param>
/// <param name="Owner">Its owner, alive or not; null: nobody yet.</param>
/// <param name="Next">Where a move in progress leads.</param>
/// <param name="Standbys">Who is kept warm, best first.</param>
/// <param name="Phase">The record's phase.</param>
/// <param name="Pin">The instance an operator pinned it to. The pin binds while that instance is there and takes
/// shards, or has this one and is not draining; otherwise it waits and the shard is placed like any other.</param>
/// <param name="Penalised">Instances that failed on it recently: avoided while there is another.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PlanningShard(
    ShardId Shard,
    SessionRef? Owner,
    SessionRef? Next,
    ImmutableArray<SessionRef> Standbys,
    ShardPhase Phase,
    InstanceId? Pin,
    ImmutableArray<InstanceId> Penalised)
{
    /// <summary>Who served it last, while its owner has not begun to.</summary>
    public SessionRef? Former { get; init; }

    /// <summary>Its owner cannot begin to serve it.</summary>
    public bool IsFailing { get; init; }

    /// <summary>A move of it failed just now: while it is served it stays.</summary>
    public bool Rests { get; init; }

    /// <summary>The shard's load. If no shard in the input has any, loads are unknown and shards are counted
    /// instead.</summary>
    public ShardDemand Demand { get; init; }

    /// <summary>It is to be merged with a neighbour, and its pin specifies where.</summary>
    public bool IsJoining { get; init; }

    /// <summary>Whether its owner is activating it in place of shards that it served. It can move shortly
    /// after.</summary>
    public bool Inherits { get; init; }

    /// <summary>The shard it was split from, because that was hot; null: it was not.</summary>
    public ShardId? SplitFrom { get; init; }

    /// <summary>It has changed owner recently: it does not move again for the sake of balance.</summary>
    public bool MovedOfLate { get; init; }

    /// <summary>The view of a record; its pin comes along.</summary>
    public static PlanningShard Of(ShardRecord record, ImmutableArray<InstanceId> penalised) =>
        Of(record, new ShardHealth(penalised, Rests: false));

    /// <summary>The view of a record; its pin comes along.</summary>
    public static PlanningShard Of(ShardRecord record, in ShardHealth health)
    {
        ArgumentNullException.ThrowIfNull(record);
        return new(
            record.Shard, record.Owner, record.Next, record.Standbys, record.Phase, record.Pin, health.Penalised)
        {
            Former = record.Former?.Session,
            IsFailing = record.IsFailing,
            Rests = health.Rests,
            Inherits = record.Inherits,
            SplitFrom = record.Parents is [var parent] ? parent : null,
        };
    }
}
