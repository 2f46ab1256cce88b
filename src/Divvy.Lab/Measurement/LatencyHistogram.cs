using Divvy.Rpc;

namespace Divvy.Lab.Measurement;

/// <summary>Counts durations on a fine <see cref="HistogramScale"/>, so a quantile is at most 1/256 too large. The
/// caller chooses the length of a tick. Not thread-safe.</summary>
internal sealed class LatencyHistogram
{
    private readonly long[] counts = new long[Scale.Count];

    public long Count { get; private set; }

    public long Max { get; private set; }

    /// <summary>The buckets that are not empty, in ascending order, with the longest duration in each.</summary>
    public IEnumerable<(long UpTo, long Count)> Buckets =>
        from bucket in counts.Index()
        where bucket.Item > 0
        select (UpperEdge(bucket.Index), bucket.Item);

    private static HistogramScale Scale => new(PartBits: 8);

    public void Record(long ticks)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(ticks);
        counts[Scale.BucketOf(ticks)]++;
        Count++;
        Max = Math.Max(ticks, Max);
    }

    /// <summary>The upper edge of the bucket that holds the nearest-rank quantile. It is never above <see cref="Max"/>,
    /// and 0 if nothing was recorded.</summary>
    public long Quantile(double share)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(share);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(share, 1.0);
        return UpperEdge(HistogramScale.BucketOfQuantile<long>(counts, share));
    }

    private long UpperEdge(int bucket) => Math.Min(Scale.HighestOf(bucket), Max);
}
