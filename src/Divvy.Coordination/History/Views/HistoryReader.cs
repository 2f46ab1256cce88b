using Divvy.Coordination.History.Series;
using Divvy.Coordination.Mirror;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.Rpc.Sharding;

namespace Divvy.Coordination.History.Views;

/// <summary>Turns a history into what operators ask of it.</summary>
internal sealed class HistoryReader(ClusterHistory history)
{
    /// <summary>The period for current figures.</summary>
    public const int RecentSeconds = 10;

    /// <summary>Requests are failing if at least this fraction, and <see cref="MinFailures"/>, failed recently.
    /// </summary>
    public const double MinFailedShare = 0.01;

    public const int MinFailures = 3;

    /// <summary>Of shards, and of instances.</summary>
    private const int MaxFailing = 3;

    /// <summary>Callers can still run into their deadlines after the shards are served again.</summary>
    private const int AftermathSeconds = 10;

    /// <summary>How long after a server's last word its member can still be connected.</summary>
    private const int ShutdownMs = 15_000;

    public HistoryView Read(NamespaceSnapshot space)
    {
        var marks = WithoutPlannedAbsences(history.Marks.Of(space.Name).OrderBy(mark => mark.TimeMs)).ToList();
        var gone = history.Gone.Select(space.Name, Describe).Select(CountFailures(space.Name))
            .OrderByDescending(one => one.Time).ToList();
        return new HistoryView(
            TimeOf(Math.Max(history.SinceMs, history.NowMs - (1_000L * TrafficSeries.DaySeconds))),
            FindFailing(space),
            gone,
            [.. FindLostMembers(marks).OrderByDescending(one => one.Time)],
            [.. MarkTexts.Describe(marks).Concat(gone.Select(MarkTexts.Describe)).OrderByDescending(one => one.Time)]);
    }

    /// <summary>The listed shards of an instance that is gone.</summary>
    public IReadOnlyList<GoneShardView> ShardsOf(GoneInstanceView gone) =>
    [
        .. from shard in history.Gone.Export(Convert.ToInt64(gone.Session, 16))?.Shards ?? []
           select new GoneShardView(
               shard.Shard,
               new HashRange(shard.RangeStart, shard.RangeEnd),
               shard.NextOwner.Length > 0 ? shard.NextOwner : null,
               shard.ServedAgainMs == 0 ? null
               : shard.WasLost ? shard.ServedAgainMs - gone.Time.ToUnixTimeMilliseconds()
               : 0),
    ];

    public TrafficSummary Recent(SeriesKey key) =>
        history.Traffic.Sum(key, history.Now - RecentSeconds, history.Now + 1, history.Now);

    public List<(string Name, string Instance, TrafficSummary Sum)> Recent(string space, SeriesKind kind) =>
        history.Traffic.SumEach(space, kind, history.Now - RecentSeconds, history.Now + 1, history.Now);

    /// <summary>The worst shards, then the worst instances that none of them names, or else the namespace.</summary>
    public IReadOnlyList<FailingView> FindFailing(NamespaceSnapshot space)
    {
        var total = Recent(new SeriesKey(space.Name, SeriesKind.Namespace));
        if (total.Failures == 0)
            return [];
        var failing = Worst(SeriesKind.Shard)
            .Select(one => Describe(one.Name, one.Sum.Errors > 0 ? one.Instance : OwnerOf(one.Name), one.Sum))
            .Take(MaxFailing).ToList();
        failing.AddRange(
        [
            .. Worst(SeriesKind.Instance).Where(one => !failing.Exists(shard => shard.Instance == one.Name))
                .Select(one => Describe(null, one.Name, one.Sum)).Take(MaxFailing),
        ]);
        return failing.Count == 0 && IsFailing(total) ? [Describe(null, null, total)] : failing;

        IEnumerable<(string Name, string Instance, TrafficSummary Sum)> Worst(SeriesKind kind) =>
            Recent(space.Name, kind).Where(one => IsFailing(one.Sum)).OrderByDescending(one => one.Sum.Failures);

        string? OwnerOf(string shard) =>
            space.Shards.GetValueOrDefault(new ShardId(shard)).Record?.Owner?.Instance.Value;
    }

    public static bool IsFailing(TrafficSummary sum) =>
        sum.Failures >= MinFailures && sum.FailedShare >= MinFailedShare;

    private static FailingView Describe(string? shard, string? instance, TrafficSummary sum) =>
        new(shard, instance, sum.Requests + sum.Unanswered, sum.Failures);

    private static DateTimeOffset TimeOf(long timeMs) => DateTimeOffset.FromUnixTimeMilliseconds(timeMs);

    /// <summary>A member is not lost if its server has just said that it stops.</summary>
    private static IEnumerable<HistoryMark> WithoutPlannedAbsences(IEnumerable<HistoryMark> marks)
    {
        var (stops, planned) = (new Dictionary<string, long>(), new HashSet<string>());
        foreach (var mark in marks)
        {
            if (mark.Kind == MarkKind.ServerStopped)
                stops[mark.Detail] = mark.TimeMs;
            if (mark.Kind == MarkKind.MemberLost && mark.TimeMs - stops.GetValueOrDefault(mark.Subject) < ShutdownMs)
                planned.Add(mark.Subject);
            else if (mark.Kind != MarkKind.MemberBack || !planned.Remove(mark.Subject))
                yield return mark;
        }
    }

    private static IEnumerable<LostMemberView> FindLostMembers(List<HistoryMark> marks)
    {
        var away = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var mark in marks)
        {
            if (mark.Kind == MarkKind.MemberLost)
                away.TryAdd(mark.Subject, mark.TimeMs);
            else if (mark.Kind is MarkKind.MemberBack or MarkKind.MemberRemoved
                && away.Remove(mark.Subject, out var at))
                yield return new LostMemberView(mark.Subject, TimeOf(at), TimeOf(mark.TimeMs));
        }
        foreach (var (name, at) in away)
            yield return new LostMemberView(name, TimeOf(at), null);
    }

    private GoneInstanceView Describe(GoneInstance gone)
    {
        var session = ClusterHistory.IdOf(gone.Session);
        // Only the server that carried a session sees it being closed.
        var hasStopped = history.Marks.Find(gone.Namespace, MarkKind.SessionClosed, session) is not null
            || gone is { WasDraining: true, Lost: 0 };
        var timeMs = hasStopped ? gone.EndedMs : gone.LastHeardMs;
        return new GoneInstanceView
        {
            Id = gone.Instance,
            Session = session,
            Zone = gone.Zone,
            How = hasStopped ? GoneInstanceView.HasStopped : GoneInstanceView.WasLost,
            Time = TimeOf(timeMs),
            SessionEnded = TimeOf(gone.EndedMs),
            ShardsReleased = gone.Released,
            ShardsLost = gone.Lost,
            UnavailableMs = gone.Lost == 0 ? 0 : (gone.ServedAgainMs > 0 ? gone.ServedAgainMs : history.NowMs) - timeMs,
            IsRecovered = gone.ServedAgainMs > 0,
            FailedRequests = 0,
            Destinations = new SortedDictionary<string, int>(gone.Destinations, StringComparer.Ordinal),
        };
    }

    private Func<GoneInstanceView, GoneInstanceView> CountFailures(string space) => gone =>
    {
        // Reports are aligned to seconds, so a failure can appear in the second before.
        var from = gone.Time.ToUnixTimeSeconds() - 1;
        var to = from + 2 + (gone.UnavailableMs / 1_000) + AftermathSeconds;
        var sum = history.Traffic.Sum(new SeriesKey(space, SeriesKind.Namespace), from, to, history.Now);
        return gone with { FailedRequests = sum.Failures };
    };
}
