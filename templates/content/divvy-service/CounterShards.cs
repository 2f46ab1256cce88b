using System.Collections.Concurrent;
using System.Text.Json;
using Divvy.Core.Keys;

namespace DivvyService;

/// <summary>The counters of the shards this instance owns. They survive only by state transfer: a real service would
/// also store them, with the generation as the fencing token.</summary>
internal sealed class CounterShards : IShardHandler
{
    private readonly ConcurrentDictionary<ShardId, ConcurrentDictionary<string, long>> shards = [];

    public long Increment(ShardId shard, string counter) =>
        shards[shard].AddOrUpdate(counter, 1, (_, value) => value + 1);

    public ValueTask AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken)
    {
        shards[shard.Shard] = state is null
            ? []
            : JsonSerializer.Deserialize<ConcurrentDictionary<string, long>>(state.State.Span)!;
        return default;
    }

    // When the number of shards grows, each new shard takes its keys from the one that was split.
    public ValueTask InheritAsync(
        ShardContext shard, IReadOnlyList<FormerShard> former, CancellationToken cancellationToken)
    {
        shards[shard.Shard] = new(former.Where(one => one.State is not null)
            .SelectMany(one => JsonSerializer.Deserialize<Dictionary<string, long>>(one.State!.State.Span)!)
            .Where(counter => shard.Range.Contains(KeyHash.Of(counter.Key))));
        return default;
    }

    public ValueTask<HandOver?> PrepareDropAsync(ShardContext shard, CancellationToken cancellationToken) =>
        ValueTask.FromResult<HandOver?>(new HandOver(JsonSerializer.SerializeToUtf8Bytes(shards[shard.Shard])));

    public ValueTask DropAsync(ShardContext shard, CancellationToken cancellationToken)
    {
        shards.TryRemove(shard.Shard, out _);
        return default;
    }
}
