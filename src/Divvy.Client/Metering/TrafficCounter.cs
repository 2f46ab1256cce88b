using Divvy.Rpc;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Metering;

/// <summary>The requests of one shard since the last sample. Thread-safe; one reader.</summary>
internal sealed class TrafficCounter(string shard)
{
    /// <summary>How much of a shard's weight remains after a second. The reported shards then change slowly.</summary>
    private const double Decay = 0.9;

    private readonly int[] latencies = new int[LatencyBuckets.Count];
    private int errors;
    private int unanswered;
    private volatile bool isUsed;
    private Traffic? taken;

    public string Shard => shard;

    /// <summary>The smoothed request time.</summary>
    public double Weight { get; private set; }

    /// <summary>Its meter no longer reads it.</summary>
    public bool IsRetired
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public long LastUsed { get; private set; }

    /// <summary>The second of the last failure, or null if there was none.</summary>
    public long? LastFailure { get; private set; }

    /// <summary>What the last <see cref="Take"/> found.</summary>
    public Traffic Taken => taken ?? new Traffic { Shard = shard };

    public void Record(long microseconds, bool failed)
    {
        Interlocked.Increment(ref latencies[LatencyBuckets.Of(microseconds)]);
        if (failed)
            Interlocked.Increment(ref errors);
        if (!isUsed)
            isUsed = true;
    }

    public void RecordUnanswered()
    {
        Interlocked.Increment(ref unanswered);
        isUsed = true;
    }

    /// <summary>Moves the counts to <see cref="Taken"/>, and adds them to a total.</summary>
    public void Take(long second, Traffic total, Span<uint> totalLatencies)
    {
        (taken, Weight) = (null, Weight * Decay);
        if (!Interlocked.Exchange(ref isUsed, false))
            return;
        taken = new Traffic
        {
            Shard = shard,
            Errors = (uint)Interlocked.Exchange(ref errors, 0),
            Unanswered = (uint)Interlocked.Exchange(ref unanswered, 0),
        };
        Span<uint> counts = stackalloc uint[LatencyBuckets.Count];
        for (var bucket = 0; bucket < counts.Length; bucket++)
        {
            if (latencies[bucket] == 0)
                continue;
            totalLatencies[bucket] += counts[bucket] = (uint)Interlocked.Exchange(ref latencies[bucket], 0);
            Weight += counts[bucket] * LatencyBuckets.MillisecondsOf(bucket);
        }
        SetLatencies(taken, counts);
        total.Errors += taken.Errors;
        total.Unanswered += taken.Unanswered;
        LastUsed = second;
        LastFailure = taken.Errors + taken.Unanswered > 0 ? second : LastFailure;
    }

    /// <summary>Leaves out the empty buckets at both ends.</summary>
    public static void SetLatencies(Traffic traffic, ReadOnlySpan<uint> counts)
    {
        traffic.FirstBucket = Math.Max(0, counts.IndexOfAnyExcept(0u));
        foreach (var count in counts.Trim(0u))
            traffic.Latencies.Add(count);
    }
}
