using System.Collections.Immutable;
using Divvy.Core.Identity;

namespace Divvy.Core.Health;

/// <summary>The shards that have moved recently. A look costs what has changed since the last one.</summary>
internal sealed class RecentMoves
{
    private readonly Dictionary<ShardId, long> lastMs = [];
    private readonly ImmutableHashSet<ShardId>.Builder shards = ImmutableHashSet.CreateBuilder<ShardId>();

    /// <summary>Each shard once, at the time of its last move or of an earlier one.</summary>
    private readonly PriorityQueue<ShardId, long> oldest = new();

    public void Add(ShardId shard, long nowMs)
    {
        lastMs[shard] = nowMs;
        if (shards.Add(shard))
            oldest.Enqueue(shard, nowMs);
    }

    /// <summary>Returns those that moved after a time, and forgets the others.</summary>
    public ImmutableHashSet<ShardId> After(long timeMs)
    {
        while (oldest.TryPeek(out var shard, out var atMs) && atMs <= timeMs)
        {
            oldest.Dequeue();
            if (lastMs[shard] > timeMs)
            {
                oldest.Enqueue(shard, lastMs[shard]);
                continue;
            }
            lastMs.Remove(shard);
            shards.Remove(shard);
        }
        return shards.ToImmutable();
    }
}
