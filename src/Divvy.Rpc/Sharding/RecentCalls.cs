namespace Divvy.Rpc.Sharding;

internal sealed partial class RecentCalls
{
    /// <summary>The length of the period.</summary>
    public const int Seconds = 10;

    public long Count => Latencies.Values.Sum(count => (long)count);

    public static RecentCalls Sum(IEnumerable<RecentCalls?> parts)
    {
        var sum = new RecentCalls();
        foreach (var part in parts.OfType<RecentCalls>())
        {
            sum.Errors += part.Errors;
            foreach (var (bucket, count) in part.Latencies)
                sum.Add(bucket, count);
        }

        return sum;
    }

    public void Add(int bucket, uint count)
    {
        if (count > 0)
            Latencies[bucket] = Latencies.GetValueOrDefault(bucket) + count;
    }
}
