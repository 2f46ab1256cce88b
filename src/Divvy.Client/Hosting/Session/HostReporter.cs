using Divvy.Core.Hosting;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Hosting.Session;

/// <summary>What an instance tells operators of itself, through its server. Thread-safe.</summary>
internal sealed class HostReporter(ProgressTracker progress)
{
    private readonly Lock gate = new();
    private readonly SortedDictionary<HandlerKind, HandlerReport> handlers = [];

    public ProgressTracker Progress => progress;

    /// <summary>Of a stream's worker. Called by one thread at a time.</summary>
    public Func<IEnumerable<LeaseReport>> Leases { get; set; } = static () => [];

    /// <summary>Called when a server says that it keeps a history.</summary>
    public Action? HistoryOffered { get; set; }

    /// <summary>A call of the handler has ended, with an error or with null.</summary>
    public void Note(HandlerKind kind, TimeSpan took, string? error)
    {
        lock (gate)
        {
            if (!handlers.TryGetValue(kind, out var report))
                handlers[kind] = report = new HandlerReport { Kind = kind.ToString() };
            report.Calls++;
            report.LastMs = took.TotalMilliseconds;
            report.TotalMs += report.LastMs;
            report.LongestMs = Math.Max(report.LongestMs, report.LastMs);
            report.Failures += error is null ? 0 : 1;
            report.LastError = error ?? report.LastError;
        }
    }

    public InstanceReport Take(long session)
    {
        var report = new InstanceReport { Session = session, Leases = { Leases() } };
        lock (gate)
            report.Handlers.Add(handlers.Values.Select(handler => handler.Clone()));
        return report;
    }
}
