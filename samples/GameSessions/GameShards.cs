using System.Collections.Concurrent;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Core.Identity;
using Divvy.Core.Keys;

namespace GameSessions;

/// <summary>Runs a clock for each shard that this instance owns, restored from the stored games.</summary>
internal sealed class GameShards(ShardStore store, ILogger<GameShards> logger) : IShardHandler
{
    private readonly ConcurrentDictionary<ShardId, ShardClock> clocks = [];

    public ShardClock this[ShardId shard] => clocks[shard];

    public async ValueTask AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken)
    {
        await DropAsync(shard, cancellationToken);     // an earlier attempt may have failed halfway
        var clock = clocks[shard.Shard] = new ShardClock(store, logger);
        foreach (var stored in store.ListOwned().Where(stored => shard.Range.Contains(KeyHash.Of(stored.Key))))
        {
            if (store.Get<Game>(stored) is { Winner: null } game)
                clock.Set(stored.Key, game.Deadline);
        }
    }

    // Games are stored by key, so a part of a split shard starts like any other shard.
    public ValueTask InheritAsync(
        ShardContext shard, IReadOnlyList<FormerShard> former, CancellationToken cancellationToken) =>
        AddAsync(shard, null, cancellationToken);

    public async ValueTask<HandOver?> PrepareDropAsync(ShardContext shard, CancellationToken cancellationToken)
    {
        await DropAsync(shard, cancellationToken);
        return null;
    }

    public ValueTask DropAsync(ShardContext shard, CancellationToken cancellationToken) =>
        clocks.TryRemove(shard.Shard, out var clock) ? clock.DisposeAsync() : default;
}
