using Divvy.Core.Identity;
using Divvy.Core.Keys;

namespace Divvy.Core.Planning;

/// <summary>What is to be known of a shard to decide whether it is split or merged.</summary>
/// <param name="Shard">The shard.</param>
/// <param name="Range">Its keys.</param>
/// <param name="Owner">The instance that serves it and activates its successors; null if it cannot be split or merged
/// now.</param>
/// <param name="Demand">Its load.</param>
/// <param name="Parts">How its requests are spread over equal parts of its range; empty: not known.</param>
/// <param name="Parent">What it was split from; null: nothing.</param>
/// <param name="IsPinned">An operator has pinned it.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RangedShard(
    ShardId Shard,
    HashRange Range,
    SessionRef? Owner,
    ShardDemand Demand,
    IReadOnlyList<int> Parts,
    ShardId? Parent,
    bool IsPinned);
