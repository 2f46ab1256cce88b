using Divvy.Rpc.Sharding;

namespace Divvy.Coordination.Containment;

/// <summary>Decides what follows from crashes (E27 in docs/design/containment.md). Pure.</summary>
/// <remarks><para>A process that dies reports nothing, so the only evidence is what it has recorded before. The first
/// crash starts a watch, in which work is recorded. All work that was running at the second becomes a suspect. Suspects
/// execute one at a time, and the one that was executing at the third is quarantined.</para>
/// <para>Processes also die for other reasons, so evidence is weighed. The first crash counts only against the suspects
/// of the next one, and a suspect that was merely waiting gets a quarter of the points.</para></remarks>
internal static class CrashPolicy
{
    private const int CrashPoints = 4;
    private const int WaitingPoints = 1;
    private const int QuarantinePoints = 3 * CrashPoints;

    /// <summary>Sessions that end within this time have one cause.</summary>
    private const long TogetherMs = 1500;

    private const long RetrialMs = 15_000;
    private const long ShortMs = 10 * 60_000;
    private const long DayMs = 24 * 60 * 60_000;

    /// <param name="before">The record so far.</param>
    /// <param name="crashed">What each session was running that has ended without being closed.</param>
    /// <param name="watchMs">The least length of the watch.</param>
    /// <param name="nowMs">The Unix time.</param>
    public static CrashRecord Judge(CrashRecord before, IReadOnlyList<RunList> crashed, long watchMs, long nowMs)
    {
        var record = Watch(before, crashed, watchMs, nowMs);
        var suspects = LiveSuspects(before, nowMs);
        var unexplained = 0;
        foreach (var list in crashed)
        {
            if (Blame(suspects, list.Trials, nowMs))
                continue;
            unexplained++;
            var points = record.Crashes == 2 ? 2 * CrashPoints : CrashPoints;
            var expiresMs = Math.Max(record.WatchUntilMs, nowMs + ShortMs);
            foreach (var id in list.Running.SelectMany(work => new[] { work.Exact, work.Group }))
                suspects.TryAdd(id, new() { Id = id, Points = points, ExpiresMs = expiresMs });
        }

        if (crashed.Count > 1 || record.EndedSessions > QuarantinePoints / CrashPoints)
            GrantRetrials(suspects.Values, nowMs);
        return With(unexplained > 0 ? record : new(), suspects.Values);
    }

    /// <summary>Forgets suspects that have run to their end.</summary>
    public static CrashRecord Clear(CrashRecord before, IEnumerable<ulong> cleared, long nowMs) =>
        With(before, LiveSuspects(before, nowMs).Values.ExceptBy(cleared, suspect => suspect.Id));

    /// <summary>Ends the quarantines of a key. Its work stays a suspect, so one more crash is enough.</summary>
    public static CrashRecord Release(CrashRecord before, string key, long nowMs)
    {
        var suspects = LiveSuspects(before, nowMs).Values;
        foreach (var suspect in suspects.Where(suspect => suspect.Work?.Key == key))
        {
            suspect.QuarantinedUntilMs = 0;
            suspect.ExpiresMs = nowMs + DayMs;
        }

        return With(before, suspects);
    }

    private static CrashRecord Watch(CrashRecord before, IReadOnlyList<RunList> crashed, long watchMs, long nowMs)
    {
        var wasRecorded = crashed.Any(list => list.Running.Count > 0);
        var gapMs = nowMs - before.LastCrashMs;
        var continues = before.Crashes > 0 && (wasRecorded || nowMs < before.WatchUntilMs);
        var isSecond = before.Crashes == 1 && wasRecorded;
        var added = isSecond || Math.Abs(gapMs) >= TogetherMs ? 1 : 0;

        // A client that repeats its request slowly would otherwise always arrive after the watch.
        var lengthMs = gapMs < ShortMs ? Math.Max(watchMs, 2 * gapMs) : watchMs;
        return new()
        {
            Crashes = continues ? before.Crashes + added : 1,
            EndedSessions = (continues ? before.EndedSessions : 0) + crashed.Count,
            LastCrashMs = nowMs,
            WatchUntilMs = Math.Max(before.WatchUntilMs, nowMs + lengthMs),
        };
    }

    /// <summary>Counts a crash against the suspect that has executed last. True: that is now quarantined.</summary>
    private static bool Blame(Dictionary<ulong, Suspect> suspects, IList<Trial> trials, long nowMs)
    {
        var executing = trials.Where(trial => trial.IsExecuting).ToList();
        if ((executing.LastOrDefault() ?? trials.LastOrDefault())?.Work is not { } work)
            return false;
        var points = executing.Count == 1 ? CrashPoints : WaitingPoints;
        var group = Find(suspects, work.Id.Group, nowMs);
        var exact = Find(suspects, work.Id.Exact, nowMs);
        exact.Points = Math.Max(exact.Points, Math.Min(group.Points, QuarantinePoints - CrashPoints)) + points;
        group.Points += points;
        if (exact.Points < QuarantinePoints)
            return false;

        // Stored work with other arguments is innocent until it has ended a process too.
        var hasOtherInput = exact.Quarantines == 0 && group.Points >= QuarantinePoints + CrashPoints;
        if (work.IsTransient ? group.Points >= QuarantinePoints : hasOtherInput || group.Quarantines > 0)
            Quarantine(group, work, nowMs);
        Quarantine(exact, work, nowMs);

        // The crashes have a cause now. Other suspects stay, because there can be a second one.
        foreach (var bystander in suspects.Values.Where(other => other.Points < QuarantinePoints))
            bystander.Points = Math.Min(bystander.Points, CrashPoints);
        return true;
    }

    /// <summary>More sessions have ended than one culprit explains, so the cause may be an outage. Activations follow
    /// every outage, and a wrong verdict on one stops a whole shard. So their first quarantine is brief.</summary>
    private static void GrantRetrials(IEnumerable<Suspect> suspects, long nowMs)
    {
        foreach (var suspect in suspects.Where(suspect => suspect.QuarantinedMs == nowMs))
        {
            if (suspect is { Quarantines: 1, Work.Kind: RunKind.Activation })
                suspect.QuarantinedUntilMs = nowMs + RetrialMs;
        }
    }

    private static Suspect Find(Dictionary<ulong, Suspect> suspects, ulong id, long nowMs)
    {
        suspects.TryAdd(id, new() { Id = id });
        var suspect = suspects[id];
        suspect.ExpiresMs = Math.Max(suspect.ExpiresMs, nowMs + DayMs);
        return suspect;
    }

    private static void Quarantine(Suspect suspect, WorkName work, long nowMs)
    {
        suspect.Quarantines++;
        var untilMs = nowMs + Math.Min(DayMs, ShortMs << Math.Clamp(suspect.Quarantines - 1, 0, 8));
        suspect.Work = work;
        suspect.QuarantinedMs = nowMs;
        suspect.QuarantinedUntilMs = work.IsTransient ? untilMs : long.MaxValue;
        suspect.ExpiresMs = work.IsTransient ? untilMs + DayMs : long.MaxValue;
    }

    private static Dictionary<ulong, Suspect> LiveSuspects(CrashRecord record, long nowMs) => record.Suspects
        .Where(suspect => suspect.ExpiresMs > nowMs)
        .DistinctBy(suspect => suspect.Id)
        .ToDictionary(suspect => suspect.Id, suspect => suspect.Clone());

    private static CrashRecord With(CrashRecord watch, IEnumerable<Suspect> suspects) => new()
    {
        WatchUntilMs = watch.WatchUntilMs,
        Crashes = watch.Crashes,
        EndedSessions = watch.EndedSessions,
        LastCrashMs = watch.LastCrashMs,
        Suspects =
        {
            suspects.OrderByDescending(suspect => suspect.ExpiresMs).ThenBy(suspect => suspect.Id)
                .Take(CrashRecord.MaxSuspects),
        },
    };
}
