using System.Globalization;
using Divvy.Coordination.History.Series;
using Divvy.Coordination.Mirror;
using Divvy.Coordination.Monitoring;
using Divvy.Core.Identity;
using Divvy.Rpc.Sharding;

namespace Divvy.Coordination.History;

/// <summary>What happened in the last day, as one server knows it. Thread-safe.</summary>
/// <remarks>
/// <para>The history is for operators, and nothing is decided by it. It is in memory and never in the store, so it
/// adds nothing to the replicated log, and can be read while the store is unavailable.</para>
/// <para>Every server has all of it. What follows from the store, such as moves and ended sessions, each server
/// derives from its own mirror. What only one server is told, it passes to the others (<see cref="Shared"/>). A server
/// that starts copies the past from another. Every entry can be applied twice and in any order.</para>
/// </remarks>
internal sealed class ClusterHistory
{
    /// <summary>The moves within such a period make one mark.</summary>
    private const long MovesPeriodMs = 30_000;

    private readonly Func<StoreSnapshot> snapshot;
    private readonly TimeSpan sessionTtl;
    private readonly TimeProvider time;
    private long sinceMs;

    public ClusterHistory(Func<StoreSnapshot> snapshot, TimeSpan sessionTtl, TimeProvider time)
    {
        (this.snapshot, this.sessionTtl, this.time) = (snapshot, sessionTtl, time);
        (sinceMs, Gone) = (NowMs, new GoneInstanceLog(EstimateLastHeard));
    }

    /// <summary>Raised for an entry that the other servers cannot know.</summary>
    public event Action<HistoryEntry>? Shared;

    public TrafficHistory Traffic { get; } = new();

    public MarkLog Marks { get; } = new();

    public GoneInstanceLog Gone { get; }

    /// <summary>It is not copied to a server that starts, because instances repeat their reports.</summary>
    public StoreReportRegistry Stores { get; } = new();

    public long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    public long Now => NowMs / 1_000;

    /// <summary>When this server started, or the oldest one whose history it has copied.</summary>
    public long SinceMs
    {
        get => Volatile.Read(ref sinceMs);
        set => Volatile.Write(ref sinceMs, value);
    }

    public static string IdOf(long number) => number.ToString("x", CultureInfo.InvariantCulture);

    /// <summary>Takes a valid report from its reporter.</summary>
    public void Receive(TrafficReport report)
    {
        if (Add(report, Now - report.Now) is { } origin)
            Shared?.Invoke(new HistoryEntry { Report = new(report) { Origin = origin } });
    }

    /// <summary>Adds a mark for something that happens now.</summary>
    public void Mark(string space, MarkKind kind, string id, string subject, string detail = "", bool share = false)
    {
        var mark = new HistoryMark
        {
            Namespace = space,
            Kind = kind,
            Id = id,
            TimeMs = NowMs,
            Subject = subject,
            Detail = detail,
        };
        Marks.Add(mark);
        if (share)
            Shared?.Invoke(new HistoryEntry { Mark = mark });
    }

    /// <summary>An instance closes its session through this server.</summary>
    public void NoteClosed(string space, SessionRef session) =>
        Mark(space, MarkKind.SessionClosed, IdOf(session.Session.Value), session.Instance.Value, share: true);

    public void Observe(NamespaceDelta delta)
    {
        var (before, after, nowMs) = (delta.Before, delta.After, NowMs);
        // The first reading of the store is no change.
        if (before.Config is null)
            return;
        Gone.Observe(delta, nowMs);
        var moves = delta.Shards.Count(change =>
            change is { Before.Record.Owner: { } from, After.Record.Owner: { } to } && from != to);
        if (moves > 0)
        {
            var (space, id) = (after.Name, IdOf(nowMs / MovesPeriodMs));
            Marks.Count(new() { Namespace = space, Kind = MarkKind.Moves, Id = id, TimeMs = nowMs, Count = moves });
        }
        if (before.Candidates != after.Candidates && after.Leader is { } leader && leader != before.Leader)
        {
            var created = after.Candidates.Values.Min(candidate => candidate.Created.Value);
            Mark(after.Name, MarkKind.ControllerElected, IdOf(created), leader);
        }
    }

    /// <summary>Takes an entry from another server.</summary>
    public void Apply(HistoryEntry entry)
    {
        if (entry.Report is { } report && TrafficReports.FindFault(report) is null)
            Add(report, report.Origin);
        if (entry.Mark is { } mark && IsTime(mark.TimeMs))
            Marks.Add(mark);
        if (entry.Gone is { } gone && IsTime(gone.EndedMs) && IsTime(gone.LastHeardMs) && IsTime(gone.ServedAgainMs))
            Gone.Import(gone, snapshot().Get(gone.Namespace), NowMs);
        if (entry.Reporter is { } reporter)
            Traffic.Import(reporter);
        if (entry.Series is { } series)
            Traffic.Import(series);
    }

    /// <summary>Reads what the instances of a namespace report now.</summary>
    public MonitoringReader Monitor(NamespaceSnapshot space) => new(Stores, space, time.GetUtcNow());

    public void Prune()
    {
        var dayAgoMs = NowMs - (1_000L * TrafficSeries.DaySeconds);
        Traffic.Prune(Now);
        Marks.RemoveBefore(dayAgoMs);
        Stores.RemoveBefore(dayAgoMs / 1_000);
        Gone.Prune(dayAgoMs, snapshot());
    }

    private static bool IsTime(long timeMs) => timeMs is >= 0 and <= 1_000L * uint.MaxValue;

    private long? Add(TrafficReport report, long origin)
    {
        Stores.Add(report, Math.Min(Now, origin + report.Now));
        var started = Traffic.Add(report, origin, Now);
        if (started is { } second && report.Instance.Length > 0 && Now - second < TrafficSeries.DaySeconds)
        {
            Marks.Add(new HistoryMark
            {
                Namespace = report.Namespace,
                Kind = MarkKind.InstanceStarted,
                Id = IdOf((long)report.Reporter),
                TimeMs = 1_000 * second,
                Subject = report.Instance,
                Detail = report.Version,
            });
        }
        return started;
    }

    /// <summary>An instance with requests reports every second. For an idle one, the last heartbeat is closer.
    /// </summary>
    private long EstimateLastHeard(NamespaceSnapshot space, InstanceId instance, long endedMs)
    {
        var key = new SeriesKey(space.Name, SeriesKind.Instance, instance.Value);
        var heartbeatMs = endedMs - (space.Config?.SessionTtlMs ?? (long)sessionTtl.TotalMilliseconds);
        if (Traffic.LastSecondOf(key) is not { } last)
            return heartbeatMs;
        var reportMs = Math.Min(endedMs, 1_000 * (last + 1));
        var wasBusy = Traffic.Sum(key, last, last + 1, last).Requests > 0;
        // A new election in the store extends sessions by a few seconds, not more.
        return wasBusy && heartbeatMs - reportMs < 10_000 ? reportMs : Math.Max(reportMs, heartbeatMs);
    }
}
