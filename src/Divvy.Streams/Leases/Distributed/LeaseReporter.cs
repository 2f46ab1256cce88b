using Divvy.Rpc.Sharding;
using Divvy.Streams.Consuming;

namespace Divvy.Streams.Leases.Distributed;

/// <summary>Says how far behind a worker is with each lease, and how fast it goes. Not thread-safe.</summary>
internal sealed class LeaseReporter(StreamWorker worker, LeaseGranter granter, TimeProvider time)
{
    /// <summary>Those furthest behind are named.</summary>
    private const int MaxLeases = 500;

    /// <summary>Records come in batches, so a rate is taken over several reports.</summary>
    private const int Depth = 5;

    private readonly Queue<(long At, Dictionary<string, long> Records)> earlier = new();

    public IEnumerable<LeaseReport> Take()
    {
        var held = granter.Held.Join(
            worker.Shards,
            lease => (lease.Term.Stream, lease.Term.Shard),
            status => (status.Stream, status.Shard),
            (lease, status) => (lease.Term.Lease.Key, Status: status)).ToList();
        var now = time.GetTimestamp();
        earlier.Enqueue((now, held.ToDictionary(one => one.Key, one => one.Status.Records)));
        var (then, before) = earlier.Count > Depth ? earlier.Dequeue() : earlier.Peek();
        var seconds = Math.Max(1, time.GetElapsedTime(then, now).TotalSeconds);
        return held.OrderByDescending(one => one.Status.BehindLatest).Take(MaxLeases).Select(one => new LeaseReport
        {
            Lease = one.Key,
            LagMs = (long?)one.Status.BehindLatest?.TotalMilliseconds ?? -1,
            PerSecond = Math.Round(Math.Max(0, one.Status.Records - before.GetValueOrDefault(one.Key)) / seconds, 1),
        });
    }
}
