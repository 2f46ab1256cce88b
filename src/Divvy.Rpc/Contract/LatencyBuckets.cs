using Divvy.Rpc.Sharding;

namespace Divvy.Rpc;

/// <summary>The part of a <see cref="HistogramScale"/> that traffic reports use. It has four buckets for each power of
/// two, from 16 microseconds to a minute, so a percentile within that range is off by at most 12.5%.</summary>
internal static class LatencyBuckets
{
    public const int Count = 88;

    private const int LeastMicroseconds = 16;

    private static HistogramScale Scale => new(PartBits: 2);

    private static int First => Scale.BucketOf(LeastMicroseconds);

    public static int Of(long microseconds) =>
        Math.Min(Count - 1, Scale.BucketOf(Math.Max(microseconds, LeastMicroseconds)) - First);

    /// <summary>The middle of a bucket.</summary>
    public static double MillisecondsOf(int bucket) =>
        (Scale.LowestOf(First + bucket) + Scale.LowestOf(First + bucket + 1)) / 2.0 / 1_000;

    /// <summary>The bucket of a percentile, given as a fraction. Without requests it is 0.</summary>
    public static int Percentile(ReadOnlySpan<uint> counts, double fraction) =>
        HistogramScale.BucketOfQuantile(counts, fraction);

    /// <summary>A percentile, given as a fraction; null: there were no calls.</summary>
    public static double? MillisecondsAt(this RecentCalls calls, double fraction)
    {
        if (calls.Latencies.Count == 0)
            return null;
        Span<uint> counts = stackalloc uint[Count];
        for (var bucket = 0; bucket < counts.Length; bucket++)
            counts[bucket] = calls.Latencies.GetValueOrDefault(bucket);
        return MillisecondsOf(Percentile(counts, fraction));
    }
}
