using Divvy.Rpc;
using Divvy.Rpc.Sharding;

namespace Divvy.Coordination.History.Series;

/// <summary>A fixed number of consecutive intervals. Times are Unix seconds. Not thread-safe.</summary>
/// <remarks>Percentiles cannot be added, so the newest intervals also have their histogram. A sample that arrives
/// after that is gone still counts, and decides the percentiles if it is the larger part.</remarks>
internal sealed class TrafficRing(int step, int length)
{
    private readonly TrafficPoint[] points = new TrafficPoint[length];
    private readonly (uint Slot, uint[]? Counts)[] histograms = new (uint, uint[]?)[step == 1 ? 6 : 2];
    private long newest;

    /// <summary>The length of an interval in seconds.</summary>
    public int Step => step;

    public long SpanSeconds => (long)step * length;

    /// <summary>Spreads the counts over the seconds that end with <paramref name="last"/>.</summary>
    public void Add(long last, int seconds, Traffic traffic, uint requests)
    {
        for (var back = seconds - 1; back >= 0; back--)
        {
            var (second, slot) = (last - back, (uint)((last - back) / step));
            ref var point = ref points[slot % length];
            if (point.Slot != slot)
                point = new TrafficPoint { Slot = slot };
            // Several reporters can cover the same second.
            if (point.Seconds == 0 || (second > newest && point.Seconds < step))
                point.Seconds++;
            newest = Math.Max(newest, second);
            var share = ShareOf(requests, back);
            AddLatencies(ref point, traffic, share);
            point.Requests = Sum(point.Requests, share);
            point.Errors = Sum(point.Errors, ShareOf(traffic.Errors, back));
            point.Unanswered = Sum(point.Unanswered, ShareOf(traffic.Unanswered, back));
        }

        uint ShareOf(uint count, int back) => (count / (uint)seconds) + (back < count % (uint)seconds ? 1u : 0);
    }

    /// <summary>Sums the intervals that overlap a period. Its end is exclusive.</summary>
    public TrafficSummary Read(long from, long to)
    {
        var (sum, last) = (default(TrafficSummary), (to - 1) / step);
        for (var slot = Math.Max(Math.Max(0, from / step), last - length); slot <= last; slot++)
        {
            ref var point = ref points[slot % length];
            if (point.Slot == slot)
                sum = sum.Add(point);
        }
        return sum;
    }

    public IEnumerable<uint> Export() => points.Where(point => point.Seconds > 0).SelectMany(point => point.Write());

    /// <summary>Of two points for the same interval, the more complete one is kept.</summary>
    public void Import(IList<uint> numbers)
    {
        for (var at = 0; at + TrafficPoint.Width <= numbers.Count; at += TrafficPoint.Width)
        {
            var copy = TrafficPoint.Read(numbers, at);
            ref var own = ref points[copy.Slot % length];
            if (Completeness(copy).CompareTo(Completeness(own)) > 0)
                own = copy;
        }

        static (uint, long, int) Completeness(in TrafficPoint point) =>
            (point.Slot, (long)point.Requests + point.Unanswered, point.Seconds);
    }

    private static uint Sum(uint one, uint other) => uint.CreateSaturating((long)one + other);

    private void AddLatencies(ref TrafficPoint point, Traffic traffic, uint requests)
    {
        if (requests == 0)
            return;
        ref var open = ref histograms[point.Slot % histograms.Length];
        var isOpen = open.Slot == point.Slot || point.Requests == 0;
        if (!isOpen && requests < point.Requests)
            return;
        Span<uint> counts = isOpen ? open.Counts ??= new uint[LatencyBuckets.Count] : new uint[LatencyBuckets.Count];
        if (isOpen && (open.Slot != point.Slot || point.Requests == 0))
        {
            open.Slot = point.Slot;
            counts.Clear();
        }
        for (var index = 0; index < traffic.Latencies.Count; index++)
        {
            ref var count = ref counts[traffic.FirstBucket + index];
            count = Sum(count, traffic.Latencies[index]);
        }
        point.P50 = (byte)LatencyBuckets.Percentile(counts, 0.5);
        point.P99 = (byte)LatencyBuckets.Percentile(counts, 0.99);
    }
}
