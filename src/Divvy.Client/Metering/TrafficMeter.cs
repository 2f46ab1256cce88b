using System.Collections.Concurrent;
using Divvy.Core.Identity;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Metering;

/// <summary>Counts requests, failures and durations by shard, for the servers' history. Thread-safe; one reader.
/// </summary>
internal sealed class TrafficMeter
{
    /// <summary>A sample names this many shards. Its total includes all.</summary>
    public const int MaxShards = 24;

    /// <summary>A caller that cancels after waiting this long has timed out. An earlier cancellation, as in hedging,
    /// is no failure.</summary>
    public const int TimeoutMs = 1_000;

    /// <summary>How long a shard is still reported after its last request, and ranked first after a failure. Its rate
    /// and its share of failures then include the quiet seconds.</summary>
    private const int MemorySeconds = 60;

    private readonly ConcurrentDictionary<ShardId, TrafficCounter> counters = [];
    private readonly TrafficCounter unnamed = new("");
    private readonly TaskCompletionSource used = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when there is something to report.</summary>
    public Task Used => used.Task;

    /// <summary>Whether seconds without requests are reported too, so that charts can tell them from a gap.</summary>
    public bool IsContinuous { get; private set; }

    public void MakeContinuous()
    {
        IsContinuous = true;
        used.TrySetResult();
    }

    /// <summary>A request has ended. Without a shard, it counts only in the total.</summary>
    public void Record(ShardId? shard, long microseconds, bool failed) => Of(shard).Record(microseconds, failed);

    /// <summary>A caller has given up without a response from the owner.</summary>
    public void RecordUnanswered(ShardId? shard)
    {
        Of(shard).RecordUnanswered();
        used.TrySetResult();
    }

    /// <summary>Returns the counts since the last sample.</summary>
    public TrafficSample Take(long second, int seconds)
    {
        var sample = new TrafficSample { Second = second, Seconds = seconds, Total = new() };
        Span<uint> latencies = stackalloc uint[LatencyBuckets.Count];
        var best = new PriorityQueue<TrafficCounter, (long Failure, double Weight)>();
        unnamed.Take(second, sample.Total, latencies);
        foreach (var (shard, counter) in counters)
        {
            counter.Take(second, sample.Total, latencies);
            var rank = (second - counter.LastFailure < MemorySeconds ? counter.LastFailure!.Value : -1, counter.Weight);
            if (second - counter.LastUsed >= MemorySeconds)
                counter.IsRetired = counters.TryRemove(shard, out _);
            else if (best.Count < MaxShards)
                best.Enqueue(counter, rank);
            else
                best.EnqueueDequeue(counter, rank);
        }
        TrafficCounter.SetLatencies(sample.Total, latencies);
        foreach (var (counter, _) in best.UnorderedItems)
            sample.Shards.Add(counter.Taken);
        return sample;
    }

    public TrafficCounter Of(ShardId? shard) =>
        shard is { } named ? counters.GetOrAdd(named, static shard => new TrafficCounter(shard.Value)) : unnamed;
}
