using System.Numerics;

namespace Divvy.Rpc;

/// <summary>The histogram of request durations in traffic reports. It has four buckets for each power of two, from
/// 16 microseconds to a minute, so a percentile within that range is off by at most 12.5%.</summary>
internal static class LatencyBuckets
{
    public const int Count = 88;

    private const int FirstPower = 4;

    public static int Of(long microseconds)
    {
        var value = (ulong)Math.Max(microseconds, 1L << FirstPower);
        var power = BitOperations.Log2(value);
        return Math.Min(Count - 1, (4 * (power - FirstPower)) + (int)((value >> (power - 2)) & 3));
    }

    /// <summary>The middle of a bucket.</summary>
    public static double MillisecondsOf(int bucket) =>
        Math.ScaleB(4.5 + (bucket & 3), (bucket >> 2) + FirstPower - 2) / 1_000;

    /// <summary>The bucket of a percentile, given as a fraction. Without requests it is 0.</summary>
    public static int Percentile(ReadOnlySpan<uint> counts, double fraction)
    {
        long total = 0;
        foreach (var count in counts)
            total += count;
        var left = (long)Math.Ceiling(total * fraction);
        for (var bucket = 0; bucket < counts.Length; bucket++)
        {
            if ((left -= counts[bucket]) <= 0)
                return bucket;
        }
        return 0;
    }
}
