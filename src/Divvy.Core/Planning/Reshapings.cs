using System.Collections.Immutable;
using Divvy.Core.Identity;

namespace Divvy.Core.Planning;

/// <summary>A hot shard to split.</summary>
/// <param name="Shard">The shard.</param>
/// <param name="Boundary">The first hash of the second half: the median of its load.</param>
/// <param name="Reason">The reason, as readable text.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PlannedSplit(ShardId Shard, ulong Boundary, string Reason);

/// <summary>Cold neighbours to merge.</summary>
/// <param name="Low">The one with the lower keys.</param>
/// <param name="High">The one with the higher keys.</param>
/// <param name="Reason">The reason, as readable text.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PlannedMerge(ShardId Low, ShardId High, string Reason);

/// <summary>What is to become of a namespace's shards.</summary>
/// <param name="Splits">Shards to split.</param>
/// <param name="Merges">Neighbours to merge: they have one owner.</param>
/// <param name="Joins">By shard that is to be merged with a neighbour elsewhere: the instance that it moves to, or
/// stays at, until that has happened.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Reshapings(
    ImmutableArray<PlannedSplit> Splits,
    ImmutableArray<PlannedMerge> Merges,
    ImmutableSortedDictionary<ShardId, InstanceId> Joins)
{
    public static readonly Reshapings None = new([], [], ImmutableSortedDictionary<ShardId, InstanceId>.Empty);
}
