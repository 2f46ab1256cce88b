using Divvy.Lab.Measurement;

namespace Divvy.Lab.Load.Profiles;

/// <summary>Collects samples and sums them up. Reads no clock. Thread-safe.</summary>
internal sealed class ProfileRecorder(LoadProfile profile)
{
    private const int TopKeys = 10;

    private readonly Lock gate = new();
    private readonly Sum all = new();
    private readonly Sum[] streams = [.. profile.Streams.Select(_ => new Sum())];
    private readonly Dictionary<string, long> keys = new(StringComparer.Ordinal);
    private readonly List<ProfileSecond> seconds = [];
    private readonly Dictionary<string, long> causes = [];
    private long hits;

    /// <summary>Requests that have ended, and how many of them failed.</summary>
    public (long Ended, long Failed) Progress
    {
        get
        {
            lock (gate)
                return (all.Count, all.Failed);
        }
    }

    public void Record(in ProfileSample sample)
    {
        lock (gate)
        {
            all.Add(sample);
            streams[sample.Stream].Add(sample);
            keys[sample.Key] = keys.GetValueOrDefault(sample.Key) + 1;
            hits += sample.IsHit ? 1 : 0;
            var second = (int)sample.Due.TotalSeconds;
            while (seconds.Count <= second)
                seconds.Add(new(0, 0));
            seconds[second] = new(seconds[second].Count + 1, seconds[second].Hits + (sample.IsHit ? 1 : 0));
        }
    }

    /// <summary>Counts why a request failed.</summary>
    public void Explain(string cause)
    {
        lock (gate)
            causes[cause] = causes.GetValueOrDefault(cause) + 1;
    }

    public ProfileReport Report(TimeSpan elapsed)
    {
        lock (gate)
        {
            return new ProfileReport
            {
                Profile = profile,
                Causes = [.. causes.OrderByDescending(cause => cause.Value).Take(TopKeys)],
                Overall = all.Latencies,
                Streams = profile.Streams.Zip(streams).ToDictionary(
                    stream => stream.First.Name, stream => stream.Second.Latencies, StringComparer.Ordinal),
                ErrorRate = all.Count == 0 ? 0 : (double)all.Failed / all.Count,
                CacheHitRate = all.Count == all.Failed ? 0 : (double)hits / (all.Count - all.Failed),
                TopKeys =
                [
                    .. keys.OrderByDescending(key => key.Value).ThenBy(key => key.Key, StringComparer.Ordinal)
                        .Take(TopKeys).Select(key => (key.Key, key.Value)),
                ],
                Elapsed = elapsed,
                Seconds = [.. seconds],
            };
        }
    }

    /// <summary>Failed requests have a latency as well: a refusal that comes late has cost its caller that
    /// long.</summary>
    private sealed class Sum
    {
        private readonly LatencyHistogram histogram = new();
        private long ticks;

        public long Count => histogram.Count;

        public long Failed { get; private set; }

        public LatencySummary Latencies => LatencySummary.Of(histogram, ticks);

        public void Add(in ProfileSample sample)
        {
            histogram.Record(sample.Latency.Ticks);
            ticks += sample.Latency.Ticks;
            Failed += sample.IsOk ? 0 : 1;
        }
    }
}
