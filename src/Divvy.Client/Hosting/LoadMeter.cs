using System.Collections.Concurrent;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Hosting;

/// <summary>Measures what each shard is asked for, for the load reports. Thread-safe; one reader.</summary>
/// <remarks>It measures time inside the shard and not processor time: what an asynchronous handler costs the processor
/// is spread over threads that serve others as well, and cannot be told apart without the application's help.</remarks>
internal sealed class LoadMeter(TimeProvider time, Func<ShardId, HashRange?> rangeOf, StandingLoads? standing = null)
{
    /// <summary>From here on it is worth knowing which keys a shard is busy with.</summary>
    public const double BusyRequestsPerSecond = 20;

    /// <summary>A shorter time says little: it goes into the next reading.</summary>
    private const double ShortestSeconds = 0.5;

    private readonly ConcurrentDictionary<ShardId, ShardMeter> meters = [];
    private long since = time.GetTimestamp();
    private bool toldSomething;

    public ShardMeter Of(ShardId shard) => meters.GetOrAdd(shard, static (_, time) => new ShardMeter(time), time);

    /// <summary>What there is to report since the last reading, in order of shards. A shard that nothing happened in is
    /// forgotten. Null: nothing, and the report before said so, or it is too soon.</summary>
    public IReadOnlyList<ShardLoad>? Take()
    {
        var now = time.GetTimestamp();
        var seconds = time.GetElapsedTime(since, now).TotalSeconds;
        if (seconds < ShortestSeconds)
            return null;
        since = now;
        var loads = new SortedDictionary<ShardId, ShardLoad>();
        foreach (var (shard, meter) in meters)
        {
            var load = meter.Take(seconds, rangeOf(shard), BusyRequestsPerSecond);
            if (load.IsNothing)
                meters.TryRemove(KeyValuePair.Create(shard, meter));
            else
                loads[shard] = ToMessage(shard, load);
        }
        foreach (var (shard, metric, value) in standing?.Read() ?? [])
        {
            if (!loads.TryGetValue(shard, out var load))
                loads[shard] = load = new ShardLoad { Shard = shard.Value };
            load.Metrics[metric] = value;
        }
        var isNews = toldSomething || loads.Count > 0;
        toldSomething = loads.Count > 0;
        return isNews ? [.. loads.Values] : null;
    }

    private static ShardLoad ToMessage(ShardId shard, in MeteredLoad load)
    {
        var message = new ShardLoad
        {
            Shard = shard.Value,
            RequestsPerSecond = load.RequestsPerSecond,
            Busy = load.Busy,
        };
        message.Parts.AddRange(load.Parts.Select(count => (uint)count));
        return message;
    }
}
