using Divvy.Client.Storage;
using Divvy.Entities.Projections;
using Divvy.Records;
using Microsoft.Extensions.Logging;

namespace Divvy.Entities.Scheduling;

/// <summary>Starts the work of one shard when it is due: timers, deliveries, probes and effects. It also
/// tells projections of the changes that they may lack. Thread-safe.</summary>
/// <remarks>The stored values are the schedule, and only a window of it is in memory (E7 in docs/design/entities.md). A
/// scan fills the window when the shard opens, and again before the window is half over. What is written meanwhile is
/// added as it is stored. Work stays due until its own write says otherwise, so whatever is dropped or fails here is
/// found by the next scan. </remarks>
internal sealed partial class Scheduler(
    EntityContext context, OpenShard shard, DueWork work, ShardProjections projections)
{
    /// <summary>A timer that has been due for this long is overdue.</summary>
    public const long OverdueMs = 10_000;

    private const long ScanEveryMs = 10_000;
    private const long ScanAtMostEveryMs = 3000;
    private const long WindowMs = 2 * ScanEveryMs;
    private const long RetryMs = 1000;

    /// <summary>At this many queued items, a scan waits until its last page has started. At twice as many, new items
    /// are left to the next scan.</summary>
    private const int MaxQueued = 10_000;

    /// <summary>It bounds the work that waits for something slow. The <see cref="Pacer"/> bounds the rest.</summary>
    private const int MaxRunning = 128;

    private const int MaxForOneEntity = 16;

    private readonly Lock gate = new();

    // Separate, so that receivers that do not respond cannot delay timers.
    private readonly WakeQueue timers = new(MaxRunning, MaxForOneEntity, value => value.Key);
    private readonly WakeQueue messages =
        new(MaxRunning, MaxForOneEntity, value => ValueNames.Parse(value.Name)!.Value.Tail);

    private readonly EffectQueues effects = new(context.Effects, MaxQueued);

    private ITimer? alarm;
    private long alarmMs = long.MaxValue;
    private long scanMs;
    private bool isScanning;
    private TaskCompletionSource? room;
    private long scannedMs;
    private long started;
    private long lastNowMs;
    private bool hasSeenOverdueTimer;

    /// <summary>The clock may be behind the one that has set the interval timers. A new owner checks that only if the
    /// timers are in memory.</summary>
    private bool needsShift = shard.Loader is null;

    /// <summary>How much work it has started; null: some is running or due.</summary>
    public long? StartedIfIdle
    {
        get
        {
            Run();
            shard.WriteDeferred();
            lock (gate)
            {
                var running = timers.RunningCount + messages.RunningCount + effects.All.Sum(one => one.RunningCount);
                var isBusy = running > 0 || (isScanning && room is null);
                return isBusy && shard.IsOpen ? null : started;
            }
        }
    }

    public bool IsPaused => context.Options.IsPaused || shard.IsPaused;

    private int Queued => timers.Count + messages.Count;

    private bool HasRoom => Queued < MaxQueued || Math.Min(timers.EarliestMs, messages.EarliestMs) > scannedMs;

    /// <summary>Whether it is worth looking for overdue timers. It forgets those that it has seen so far.</summary>
    public bool TakeSignOfOverdueTimers()
    {
        lock (gate)
        {
            var hasSeen = Interlocked.Exchange(ref hasSeenOverdueTimer, false);
            return hasSeen || IsPaused || timers.EarliestMs < context.NowMs - OverdueMs;
        }
    }

    public void Add(StateKey value, long dueMs)
    {
        lock (gate)
            Queue(value, dueMs, mayGrow: Queued < 2 * MaxQueued);
        Run();
    }

    /// <summary>Starts what is due, and sets the alarm for the rest.</summary>
    public void Run()
    {
        lock (gate)
        {
            var nowMs = context.NowMs;
            if (!shard.IsOpen || IsPaused)
            {
                Interlocked.Exchange(ref room, null)?.SetResult();
                Interlocked.Exchange(ref alarm, null)?.Dispose();
                alarmMs = long.MaxValue;
                return;
            }

            if (nowMs < lastNowMs - TimerPolicy.ClockTolerance.TotalMilliseconds)
            {
                needsShift = true;
                scanMs = nowMs;
            }

            lastNowMs = nowMs;
            var mayScanEarly = scanMs - nowMs <= ScanEveryMs - ScanAtMostEveryMs;
            if (!isScanning && (scanMs <= nowMs || (mayScanEarly && effects.TakeNeedForScan())))
            {
                isScanning = true;
                scanMs = nowMs + ScanEveryMs;
                ThreadPool.UnsafeQueueUserWorkItem(until => _ = ScanAsync(until), nowMs + WindowMs, false);
            }

            Start(timers, nowMs);
            Start(messages, nowMs);
            if (room is not null && HasRoom)
                Interlocked.Exchange(ref room, null).SetResult();
            var nextMs = Math.Min(timers.NextMs, messages.NextMs);
            foreach (var queue in effects.All)
            {
                Start(queue, nowMs);
                nextMs = Math.Min(nextMs, queue.NextMs);
            }

            SetAlarm(Math.Min(nextMs, isScanning ? nowMs + ScanEveryMs : scanMs), nowMs);
        }
    }

    private void Queue(StateKey value, long dueMs, bool mayGrow = true)
    {
        if (dueMs > context.NowMs + WindowMs || ValueNames.Parse(value.Name) is not var (_, kind, tail))
            return;
        hasSeenOverdueTimer |= kind == ValueNames.Timer && dueMs < context.NowMs - OverdueMs;
        if (kind == ValueNames.Effect)
        {
            effects.Add(value, tail, dueMs);
            return;
        }

        if ((kind == ValueNames.Change && projections.TryTakeMark(value, dueMs)) || !mayGrow)
            return;
        // The messages for one receiver are one piece of work.
        if (kind == ValueNames.Outbox)
            messages.Add(value with { Name = value.Name[..(value.Name.LastIndexOf('/') + 1)] }, dueMs);
        else if (kind is ValueNames.Mark or ValueNames.Bundle or ValueNames.Part)
            messages.Add(value, dueMs);
        else
            timers.Add(value, dueMs);
    }

    private void Start(WakeQueue queue, long nowMs)
    {
        for (; queue.TryTake(nowMs, out var value); started++)
            ThreadPool.UnsafeQueueUserWorkItem(one => _ = WorkAsync(one.queue, one.value), (queue, value), false);
    }

    private void SetAlarm(long atMs, long nowMs)
    {
        if (alarmMs <= atMs && alarmMs > nowMs)
            return;
        if (alarm is null)
        {
            using (ExecutionContext.SuppressFlow())
                alarm = context.Dates.CreateTimer(Ring, null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        alarmMs = atMs;
        alarm.Change(TimeSpan.FromMilliseconds(Math.Max(1, atMs - nowMs)), Timeout.InfiniteTimeSpan);
    }

    private void Ring(object? state)
    {
        lock (gate)
            alarmMs = long.MaxValue;
        Run();
    }

    private Task<long?> BeginAsync(WakeQueue queue, StateKey value)
    {
        if (queue == timers)
            return context.Timers.RunAsync(() => work.RunAsync(value));
        return queue == messages ? work.RunAsync(value) : work.RunEffectAsync(value);
    }

    private async Task WorkAsync(WakeQueue queue, StateKey value)
    {
        long? againMs;
        try
        {
            againMs = await BeginAsync(queue, value).ConfigureAwait(false);
        }
        catch (ShardStoreException)
        {
            // The store reports its own failures.
            againMs = context.NowMs + RetryMs;
        }
        catch (Exception failure)
        {
            LogWorkFailed(context.Log, failure, value.ToString());
            againMs = null;
        }

        lock (gate)
        {
            if (againMs <= context.NowMs + WindowMs)
                queue.Add(value, againMs.Value);
            queue.End(value);
        }

        Run();
    }

    private async Task ScanAsync(long untilMs)
    {
        var hasFailed = false;
        try
        {
            await foreach (var page in shard.FindDueAsync(untilMs).ConfigureAwait(false))
            {
                Task? pause;
                lock (gate)
                {
                    page.ForEach(one => Queue(one.Key, one.DueMs));
                    scannedMs = page.Count > 0 ? page.Max(one => one.DueMs) : 0;
                    pause = HasRoom ? null : (room = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
                }

                Run();
                await (pause ?? Task.CompletedTask).ConfigureAwait(false);
            }

            await work.DeclareJobsAsync().ConfigureAwait(false);
            await ShiftTimersAsync().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            if (!(hasFailed = failure is ShardStoreException))
                LogWorkFailed(context.Log, failure, shard.Shard.ToString());
        }

        lock (gate)
            (isScanning, scanMs) = (false, hasFailed ? context.NowMs + RetryMs : scanMs);
        Run();
    }

    private async Task ShiftTimersAsync()
    {
        if (!Interlocked.Exchange(ref needsShift, false))
            return;
        try
        {
            await work.ShiftTimersAsync().ConfigureAwait(false);
        }
        catch (ShardStoreException)
        {
            Volatile.Write(ref needsShift, true);
            throw;
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "The timers or messages of {Subject} failed; retrying.")]
    private static partial void LogWorkFailed(ILogger logger, Exception failure, string subject);
}
