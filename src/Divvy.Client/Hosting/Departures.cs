using System.Collections.Concurrent;
using Divvy.Core.Hosting;
using Divvy.Core.Identity;

namespace Divvy.Client.Hosting;

/// <summary>The <see cref="Departure"/> of each shard that has served requests. Thread-safe.</summary>
/// <param name="newest">Reads a shard's newest role.</param>
/// <param name="grace">How long requests may go on when their shard leaves.</param>
/// <param name="time">The clock.</param>
internal sealed class Departures(Func<ShardId, RoleAssignment?> newest, TimeSpan grace, TimeProvider time)
{
    private readonly Lock gate = new();
    private readonly ConcurrentDictionary<ShardId, Departure> shards = [];
    private bool areAllLeaving;

    public bool IsOverdue(ShardId shard) => shards.TryGetValue(shard, out var known) && known.IsOverdue;

    public Departure Of(ShardId shard)
    {
        if (shards.TryGetValue(shard, out var known))
            return known;
        lock (gate)
        {
            var departure = shards.GetOrAdd(
                shard, id => new(grace, time, ended => shards.TryRemove(KeyValuePair.Create(id, ended))));
            Look(shard, departure);
            return departure;
        }
    }

    /// <summary>Roles have come; the machine hears of them afterwards.</summary>
    /// <param name="changed">The shards that they name; null: any shard may have lost its role.</param>
    public void Look(IEnumerable<ShardId>? changed)
    {
        lock (gate)
        {
            foreach (var shard in changed ?? shards.Keys.Order())
            {
                if (shards.TryGetValue(shard, out var departure))
                    Look(shard, departure);
            }
        }
    }

    /// <summary>Every shard leaves, whatever its role is.</summary>
    public void BeginAll()
    {
        lock (gate)
            areAllLeaving = true;
        Look(changed: null);
    }

    private void Look(ShardId shard, Departure departure)
    {
        if (areAllLeaving || newest(shard)?.Role != ShardRole.Active)
            departure.Begin();
        else if (!departure.TryCallOff())
            shards.TryRemove(shard, out _);
    }
}
