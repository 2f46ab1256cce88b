using System.Collections.Concurrent;
using Divvy.Client.Metering;
using Divvy.Rpc.Sharding;

namespace Divvy.Entities;

/// <summary>Counts the runs and errors of the methods of entities and effects, for operators. Thread-safe; one reader.
/// </summary>
internal sealed class MethodMeter
{
    /// <summary>Stands for a class or method that this version lacks, because a caller can send any name.</summary>
    public const string Unknown = "(unknown)";

    private readonly ConcurrentDictionary<(string Class, string Method), Counter> counters = [];

    public Counter Of(string type, string method) => counters.GetOrAdd((type, method), static _ => new());

    /// <summary>Ends a second, and returns the methods that have run lately or are running.</summary>
    public IEnumerable<MethodReport> Take() => counters
        .Select(one => new MethodReport
        {
            Class = one.Key.Class,
            Method = one.Key.Method,
            Calls = one.Value.Calls.Take(),
            Running = one.Value.Running,
        })
        .Where(report => report.Calls.Latencies.Count > 0 || report.Running > 0);

    internal sealed class Counter
    {
        private int running;

        public RecentCounter Calls { get; } = new();

        /// <summary>The attempts of an effect that are in flight.</summary>
        public int Running => Volatile.Read(ref running);

        public void AddRunning(int change) => Interlocked.Add(ref running, change);
    }
}
