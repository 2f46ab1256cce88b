using Divvy.Rpc;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Metering;

/// <summary>Counts the calls of the last <see cref="RecentCalls.Seconds"/> seconds. Thread-safe; one reader.</summary>
internal sealed class RecentCounter
{
    private readonly TrafficCounter current = new("");
    private readonly Queue<Traffic> seconds = [];

    public void Record(TimeSpan duration, bool failed) => current.Record((long)duration.TotalMicroseconds, failed);

    /// <summary>Ends a second, and returns the period up to now.</summary>
    public RecentCalls Take()
    {
        current.Take(0, new(), stackalloc uint[LatencyBuckets.Count]);
        seconds.Enqueue(current.Taken);
        if (seconds.Count > RecentCalls.Seconds)
            seconds.Dequeue();
        var sum = new RecentCalls();
        foreach (var second in seconds)
        {
            sum.Errors += second.Errors;
            for (var index = 0; index < second.Latencies.Count; index++)
                sum.Add(second.FirstBucket + index, second.Latencies[index]);
        }

        return sum;
    }
}
