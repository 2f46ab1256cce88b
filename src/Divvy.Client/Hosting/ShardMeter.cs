using Divvy.Client.Metering;
using Divvy.Core.Identity;
using Divvy.Core.Keys;

namespace Divvy.Client.Hosting;

/// <summary>Counts the requests of one shard, the time they spend inside, and where in its range their keys fall.
/// Thread-safe; one reader.</summary>
/// <remarks>
/// Entering and leaving cost one atomic addition each for the time, however many are inside. A request adds 2^48 minus
/// the clock when it enters, and takes that away again, by the clock of then, when it leaves. So the sum is always
/// inside * (2^48 - now) + busy, where busy is the time of all stays so far, and one read gives both. The clock is in
/// microseconds since the meter was made; busy stays below 2^48 for years.
/// </remarks>
internal sealed class ShardMeter(TimeProvider time)
{
    /// <summary>Equal parts of the shard's range that requests are told apart by.</summary>
    public const int Buckets = 32;

    private const long Span = 1L << 48;

    private readonly long origin = time.GetTimestamp();
    private long stays;
    private long requests;
    private Histogram? histogram;
    private TrafficCounter? counter;
    private (long Requests, long Busy) before;

    /// <summary>Returns the time on the meter's clock.</summary>
    public long Enter()
    {
        var now = Now;
        Interlocked.Increment(ref requests);
        Interlocked.Add(ref stays, Span - now);
        return now;
    }

    /// <inheritdoc cref="Enter"/>
    public long Leave()
    {
        var now = Now;
        Interlocked.Add(ref stays, now - Span);
        return now;
    }

    /// <summary>The shard's counter for the history, kept here to save each request a lookup.</summary>
    public TrafficCounter CounterIn(TrafficMeter traffic, ShardId shard) =>
        counter is { IsRetired: false } known ? known : counter = traffic.Of(shard);

    /// <summary>Notes the key of a request that entered, if the shard is busy enough for that to matter.</summary>
    public void Note(string key)
    {
        if (Volatile.Read(ref histogram) is not { } counts)
            return;
        var hash = KeyHash.Of(key);
        if (counts.Range.Contains(hash))
            Interlocked.Increment(ref counts.Parts[counts.Range.PartOf(hash, Buckets)]);
    }

    /// <summary>What happened since the last reading.</summary>
    /// <param name="seconds">How long ago that was.</param>
    /// <param name="range">The shard's keys; null: not known.</param>
    /// <param name="busyFrom">From how many requests a second on their keys are looked at.</param>
    public MeteredLoad Take(double seconds, HashRange? range, double busyFrom)
    {
        // Busy first: a stay that begins in between is then too short, not one that never ends.
        var busy = Volatile.Read(ref stays) % (Span - Now);
        var total = Volatile.Read(ref requests);
        var rate = (total - before.Requests) / seconds;
        var inside = Math.Max(0, busy - before.Busy) / 1e6 / seconds;
        before = (total, Math.Max(busy, before.Busy));
        var parts = Interlocked.Exchange(ref histogram, range is { } keys && rate >= busyFrom ? new(keys) : null);
        var counted = parts is not null && parts.Range == range ? parts.Parts : [];
        return new MeteredLoad(rate, inside, counted);
    }

    private long Now => time.GetElapsedTime(origin).Ticks / TimeSpan.TicksPerMicrosecond;

    private sealed class Histogram(HashRange range)
    {
        public readonly HashRange Range = range;
        public readonly int[] Parts = new int[Buckets];
    }
}
