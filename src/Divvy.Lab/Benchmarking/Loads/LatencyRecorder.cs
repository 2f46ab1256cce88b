using System.Diagnostics;
using Divvy.Lab.Benchmarking.Http2;
using Divvy.Lab.Measurement;

namespace Divvy.Lab.Benchmarking.Loads;

/// <summary>What became of the requests of a load: counts of latencies in buckets, errors by their text, and if wanted
/// the seconds. The memory does not grow with the number of requests (etcd's tool keeps every latency, eight bytes
/// each); a quantile is at most 1/256 too large. Thread-safe.</summary>
internal sealed class LatencyRecorder(bool keepsSeconds, TimeProvider time)
{
    /// <summary>Different error texts kept; the rest is counted as one.</summary>
    public const int MaxErrorKinds = 50;

    private readonly Lock gate = new();
    private readonly LatencyHistogram latencies = new();
    private readonly Dictionary<CallStatus, long> errors = [];
    private readonly SortedDictionary<long, SecondSample> seconds = [];
    private long count;
    private long failed;
    private long least = long.MaxValue;
    private double sum;
    private double sumOfSquares;

    /// <summary>Requests that ended, well or badly.</summary>
    public long Ended => Volatile.Read(ref count) + Volatile.Read(ref failed);

    /// <summary>Records one request by its <see cref="Stopwatch"/> timestamps.</summary>
    public void Record(long start, long end, CallStatus status)
    {
        var elapsed = Math.Max(0, end - start);
        lock (gate)
        {
            if (!status.IsOk)
            {
                failed++;
                CountError(status);
                return;
            }

            count++;
            latencies.Record(elapsed);
            least = Math.Min(least, elapsed);
            sum += elapsed;
            sumOfSquares += (double)elapsed * elapsed;
            if (keepsSeconds)
                CountSecond(elapsed);
        }
    }

    /// <summary>What was recorded so far.</summary>
    public LatencySummary Summarize(TimeSpan total)
    {
        lock (gate)
        {
            var mean = count == 0 ? 0 : sum / count;
            var variance = count == 0 ? 0 : Math.Max(0, (sumOfSquares / count) - (mean * mean));
            return new LatencySummary
            {
                Count = count,
                Failed = failed,
                TotalSeconds = total.TotalSeconds,
                Fastest = Seconds(count == 0 ? 0 : least),
                Slowest = Seconds(latencies.Max),
                Average = Seconds(mean),
                StandardDeviation = Seconds(Math.Sqrt(variance)),
                Buckets =
                [
                    .. latencies.Buckets.Select(bucket => new LatencyBucket(Seconds(bucket.UpTo), bucket.Count)),
                ],
                Errors = errors.ToDictionary(entry => entry.Key.ToString(), entry => entry.Value),
                Timeline = [.. EverySecond()],
            };
        }
    }

    private static double Seconds(double ticks) => ticks / Stopwatch.Frequency;

    /// <summary>Those in which nothing ended as well: a stall is what one looks for.</summary>
    private IEnumerable<SecondSample> EverySecond()
    {
        var next = seconds.Keys.FirstOrDefault();
        foreach (var sample in seconds.Values)
        {
            for (; next < sample.UnixSecond; next++)
                yield return new SecondSample(next, 0, 0, 0, 0);
            next++;
            yield return sample;
        }
    }

    private void CountError(CallStatus status)
    {
        var kind = errors.Count < MaxErrorKinds || errors.ContainsKey(status)
            ? status
            : new CallStatus(Rpc.RpcStatusCode.Unknown, "other errors");
        errors[kind] = errors.GetValueOrDefault(kind) + 1;
    }

    private void CountSecond(long elapsed)
    {
        var second = time.GetUtcNow().ToUnixTimeSeconds();
        var milliseconds = Seconds(elapsed) * 1000;
        seconds[second] = seconds.TryGetValue(second, out var sample)
            ? sample.With(milliseconds)
            : new SecondSample(second, milliseconds, milliseconds, milliseconds, 1);
    }
}
