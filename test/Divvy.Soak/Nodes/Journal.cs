using System.Collections.Concurrent;

namespace Divvy.Soak.Nodes;

/// <summary>Records what was done to the cluster, and how its processes have misbehaved. Thread-safe.</summary>
internal sealed class Journal
{
    private readonly ConcurrentDictionary<string, int> counts = [];

    public ConcurrentQueue<string> Timeline { get; } = [];

    public ConcurrentQueue<string> Failures { get; } = [];

    public void Note(string text) => Timeline.Enqueue($"{DateTime.UtcNow:HH:mm:ss.fff} {text}");

    public void Count(string action) => counts.AddOrUpdate(action, 1, (_, count) => count + 1);

    public string Summarize() =>
        counts.IsEmpty ? "nothing" : string.Join(", ", counts.Select(pair => $"{pair.Key} {pair.Value}").Order());
}
