using Divvy.Core.Assignment;
using Divvy.Core.Identity;

namespace Divvy.Coordination.Mirror;

/// <summary>A shard record that changed: null before: it was created; null after: it was removed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ShardChange(ShardId Shard, VersionedShard? Before, VersionedShard? After)
{
    /// <summary>A move proceeds as planned: its owner has begun to yield, to the planned owner. No new plan is needed,
    /// because a plan counts a shard in transit at its destination.</summary>
    public bool IsProgress =>
        Before?.Record is { Phase: ShardPhase.Preparing } before && After?.Record is { Phase: ShardPhase.Yielding } now
        && now.Owner == before.Owner && now.Next == before.Next && now.Pin == before.Pin
        && now.Standbys.AsSpan().SequenceEqual(before.Standbys.AsSpan());

    /// <summary>A move begins, goes on, or has led where it was to: the plan it is of holds.</summary>
    public bool IsOfMove =>
        Before?.Record is { Trouble: null, Phase: not ShardPhase.Closing } before
        && After?.Record is { Trouble: null, Phase: not ShardPhase.Closing } now
        && now.Range == before.Range && now.Pin == before.Pin
        && ((now.Next ?? now.Owner) == (before.Next ?? before.Owner)
            || (before.Phase == ShardPhase.Stable && now.Owner == before.Owner && now.Next is not null));
}
