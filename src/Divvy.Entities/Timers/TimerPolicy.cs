using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>When timers fire and failures are retried (E7 in docs/design/entities.md). Reads no clock.</summary>
internal static class TimerPolicy
{
    public const int MaxNameLength = 200;

    public static readonly DateTimeOffset Latest = new(3000, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>Smaller differences between clocks, or steps of one clock, are ignored.</summary>
    public static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan missedAfter = TimeSpan.FromMinutes(1);

    public static DateTimeOffset DueOf(StoredTimer timer) =>
        new(timer.ShiftedTicks > 0 ? timer.ShiftedTicks : timer.DueTicks, TimeSpan.Zero);

    /// <summary>The time from which the occurrences of a new timer are counted. Those of a cron expression have fixed
    /// times.</summary>
    public static long OriginOf(StoredTimer timer) => timer.Schedule?.IntervalTicks > 0 ? timer.DueTicks : 0;

    /// <summary>The same instant as the clocks of a schedule's time zone show it.</summary>
    public static DateTimeOffset InZone(DateTimeOffset time, string? zone) =>
        !string.IsNullOrEmpty(zone) && TimeZoneInfo.TryFindSystemTimeZoneById(zone, out var found)
            ? TimeZoneInfo.ConvertTime(time, found)
            : time;

    /// <summary>An interval timer that is further away than its interval was set by a clock that has been set back
    /// since. Returns when it fires instead; null: it is not such a timer.</summary>
    public static DateTimeOffset? Shifted(StoredTimer timer, DateTimeOffset now)
    {
        var interval = TimeSpan.FromTicks(timer.Schedule?.IntervalTicks ?? 0);
        return interval > TimeSpan.Zero && DueOf(timer) - now > interval + ClockTolerance ? now + interval : null;
    }

    /// <summary>The first occurrence after a time.</summary>
    /// <exception cref="ArgumentException">There is none.</exception>
    public static DateTimeOffset First(Schedule schedule, DateTimeOffset after)
    {
        if (schedule.IntervalTicks > 0)
            return after.AddTicks(schedule.IntervalTicks);
        return CronSchedule.Next(schedule, after);
    }

    /// <summary>An occurrence that is being retried was not missed.</summary>
    public static bool IsSkipped(StoredTimer timer, DateTimeOffset now) =>
        timer is { Schedule.Missed: (int)MissedOccurrences.Skip, Message.Attempts: 0 }
        && now - DueOf(timer) > missedAfter;

    /// <summary>The occurrence after the one that is due; null: the timer fires once.</summary>
    /// <param name="timer">The timer.</param>
    /// <param name="now">The current time.</param>
    /// <param name="dropsMissed">It is after <paramref name="now"/>, whatever the schedule says about missed ones.
    /// </param>
    public static DateTimeOffset? Next(StoredTimer timer, DateTimeOffset now, bool dropsMissed = false)
    {
        if (timer.Schedule is not { } schedule)
            return null;
        var due = DueOf(timer);
        // The clock can have been set back while the occurrence was running.
        var after = (schedule.Missed == (int)MissedOccurrences.FireAll && !dropsMissed) || now < due ? due
            : IsSkipped(timer, now) && !dropsMissed ? now - missedAfter
            : now;
        var phase = schedule.IntervalTicks > 0 ? (after - due).Ticks % schedule.IntervalTicks : 0;
        return First(schedule, after.AddTicks(-phase));
    }

    /// <summary>The timer as it is after the occurrence that is due; null: it fires once.</summary>
    public static StoredTimer? Advance(StoredTimer timer, DateTimeOffset now, bool dropsMissed = false)
    {
        if (Next(timer, now, dropsMissed) is not { } next
            || (timer.Successor is not null && next.UtcTicks > timer.UntilTicks))
            return timer.Successor;
        var following = new StoredTimer(timer) { DueTicks = next.UtcTicks, ShiftedTicks = 0 };
        following.Message.Attempts = 0;
        following.Message.Error = "";
        following.Message.FirstFailedMs = 0;
        return following;
    }

    public static TimeSpan RetryDelay(int attempts) =>
        ExponentialBackoff.Delay(attempts, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));
}
