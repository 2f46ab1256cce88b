using System.Numerics;

namespace Divvy.Rpc;

/// <summary>The buckets of a latency histogram, which grow with the value as those of HdrHistogram do. Each power of
/// two is divided into equal parts, so the relative error has a bound.</summary>
/// <param name="PartBits">Each power of two has 2 to the power of this many buckets.</param>
internal readonly record struct HistogramScale(int PartBits)
{
    /// <summary>How many buckets cover all values that are not negative.</summary>
    public int Count => (64 - PartBits) << PartBits;

    /// <summary>Returns the bucket that holds the value of nearest rank. Without values it is 0.</summary>
    /// <param name="counts">The count of each bucket.</param>
    /// <param name="share">The quantile, from 0 to 1.</param>
    public static int BucketOfQuantile<T>(ReadOnlySpan<T> counts, double share)
        where T : IBinaryInteger<T>
    {
        long total = 0;
        foreach (var count in counts)
            total += long.CreateTruncating(count);
        var left = Math.Max(1, (long)Math.Ceiling(total * share));
        for (var bucket = 0; bucket < counts.Length; bucket++)
        {
            left -= long.CreateTruncating(counts[bucket]);
            if (left <= 0)
                return bucket;
        }
        return 0;
    }

    /// <summary>Small values have a bucket each.</summary>
    public int BucketOf(long value)
    {
        var shift = Math.Max(0, BitOperations.Log2((ulong)value | 1) - PartBits);
        return (shift << PartBits) + (int)(value >> shift);
    }

    public long LowestOf(int bucket)
    {
        var shift = Math.Max(0, (bucket >> PartBits) - 1);
        return (long)(bucket - (shift << PartBits)) << shift;
    }

    public long HighestOf(int bucket) => LowestOf(bucket + 1) - 1;
}
