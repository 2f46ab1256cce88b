using Divvy.Client.Storage;
using Divvy.StorageFormats;
using Microsoft.Extensions.Logging;

namespace Divvy.Entities;

/// <summary>Starts the work of one shard when it is due: timers, deliveries, probes and effects. It also
/// tells projections of the changes that they may lack. Thread-safe.</summary>
/// <remarks>The stored values are the schedule, and only a window of it is in memory (E7 in docs/design/entities.md). A
/// scan fills the window when the shard opens, and again before the window is half over. What is written meanwhile is
/// added as it is stored, and what finds no room is a <see cref="Backlog"/>. Work stays due until its own write says
/// otherwise, so a scan from the beginning finds whatever was dropped here.</remarks>
internal sealed partial class Scheduler(
    EntityContext context, OpenShard shard, DueWork work, ShardProjections projections)
{
    /// <summary>A timer that has been due for this long is overdue.</summary>
    public const long OverdueMs = 10_000;

    private const long ScanEveryMs = 10_000;
    private const long WindowMs = 2 * ScanEveryMs;
    private const long RetryMs = 1000;

    /// <summary>Scans from the beginning read at most this many values for each millisecond between them. So they take
    /// a fixed share of the time, however large a backlog is.</summary>
    private const int RereadsPerMs = 2;

    private readonly Lock gate = new();
    private readonly DueQueues queues = new(context.Effects, context.Options.MaxQueuedWork);

    /// <summary>The passes through backlogs that have paused.</summary>
    private readonly Dictionary<Backlog, IAsyncEnumerator<List<(StateKey Key, long DueMs)>>> passes = [];

    private readonly HashSet<Backlog> reading = [];

    private ITimer? alarm;
    private long alarmMs = long.MaxValue;
    private long scanMs;
    private bool isScanning;
    private long fullScanMs;
    private long scannedUntilMs;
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
                var isBusy = isScanning || reading.Count > 0 || queues.All.Exists(queue => queue.RunningCount > 0);
                return isBusy && shard.IsOpen ? null : started;
            }
        }
    }

    public bool IsPaused => context.Options.IsPaused || shard.IsPaused;

    /// <summary>Work that is due later is left to a scan.</summary>
    private long WindowEndMs => Math.Max(scannedUntilMs, context.NowMs + WindowMs);

    /// <summary>Whether it is worth looking for overdue timers. It forgets those that it has seen so far.</summary>
    public bool TakeSignOfOverdueTimers()
    {
        lock (gate)
        {
            var hasSeen = Interlocked.Exchange(ref hasSeenOverdueTimer, false);
            return hasSeen || IsPaused || queues.Timers.EarliestMs < context.NowMs - OverdueMs;
        }
    }

    public void Add(StateKey value, long dueMs)
    {
        lock (gate)
            Queue(value, dueMs);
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
                Interlocked.Exchange(ref alarm, null)?.Dispose();
                alarmMs = long.MaxValue;
                return;
            }

            if (nowMs < lastNowMs - TimerPolicy.ClockTolerance.TotalMilliseconds)
            {
                needsShift = true;
                scanMs = nowMs;
                fullScanMs = nowMs;
            }

            lastNowMs = nowMs;
            if (!isScanning && scanMs <= nowMs)
                StartScan(nowMs);
            var nextMs = long.MaxValue;
            foreach (var queue in queues.All)
            {
                if (queue.NextMs <= nowMs)
                    Start(queue, queues.StartsUntilMs(queue, nowMs));
                // Work that is still due waits for a page, whose arrival starts it.
                if (queue.NextMs > nowMs)
                    nextMs = Math.Min(nextMs, queue.NextMs);
            }

            foreach (var backlog in queues.Backlogs)
            {
                if (backlog.NeedsPage(nowMs) && reading.Add(backlog))
                    ThreadPool.UnsafeQueueUserWorkItem(one => _ = ReadPageAsync(one), backlog, false);
            }

            SetAlarm(Math.Min(nextMs, isScanning ? nowMs + ScanEveryMs : scanMs), nowMs);
        }
    }

    /// <summary>False: the value is no work for the queues now.</summary>
    /// <param name="value">The value.</param>
    /// <param name="dueMs">Its stored due time.</param>
    /// <param name="reader">The backlog whose pass has found it, and which takes only its own work.</param>
    private bool Queue(StateKey value, long dueMs, Backlog? reader = null)
    {
        if (dueMs > WindowEndMs || ValueNames.Parse(value.Name) is not var (_, kind, tail))
            return false;
        if (kind == ValueKind.Change && projections.TryTakeMark(value, dueMs))
            return false;
        var nowMs = context.NowMs;
        hasSeenOverdueTimer |= kind == ValueKind.Timer && dueMs < nowMs - OverdueMs;
        var (backlog, piece) = queues.PlaceOf(value, kind, tail, dueMs);
        if (reader is null ? backlog.Admit(dueMs, nowMs) : backlog == reader)
            backlog.Queue.Add(piece, DueTimes.RankOf(dueMs, nowMs));
        return true;
    }

    private void StartScan(long nowMs)
    {
        var afterMs = fullScanMs <= nowMs || scannedUntilMs > nowMs + WindowMs ? 0 : scannedUntilMs;
        isScanning = true;
        scanMs = nowMs + ScanEveryMs;
        scannedUntilMs = nowMs + WindowMs;
        ThreadPool.UnsafeQueueUserWorkItem(untilMs => _ = ScanAsync(afterMs, untilMs), scannedUntilMs, false);
    }

    private void Start(WakeQueue queue, long untilMs)
    {
        for (; queue.TryTake(untilMs, out var value); started++)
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
        if (queue == queues.Timers)
            return context.Timers.RunAsync(() => work.RunAsync(value, TryPostpone));
        return queue == queues.Messages ? work.RunAsync(value) : work.RunEffectAsync(value, TryPass);

        bool TryPostpone(long dueMs)
        {
            lock (gate)
            {
                var nowMs = context.NowMs;
                var rankMs = DueTimes.RankOf(dueMs, nowMs);
                if (dueMs <= nowMs && !queue.IsOutOfOrder(value, rankMs))
                    return false;
                if (dueMs <= WindowEndMs)
                    queue.Add(value, rankMs);
                return true;
            }
        }

        bool TryPass(bool isHandler, long dueMs)
        {
            lock (gate)
                return queues.OfLane(value).TryPass(queue, value, isHandler, DueTimes.RankOf(dueMs, context.NowMs));
        }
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
            againMs = context.NowMs + ScanEveryMs;
        }

        lock (gate)
        {
            // A timer that could not fire is still due, so the later ones of its entity wait for it.
            if (againMs <= WindowEndMs && ValueKinds.Of(value.Name) == ValueKind.Timer)
                queue.AddFirst(value, againMs.Value);
            else if (againMs <= WindowEndMs)
                queue.Add(value, DueTimes.RankOf(againMs.Value, context.NowMs));
            queue.End(value);
        }

        Run();
    }

    private async Task ReadPageAsync(Backlog backlog)
    {
        try
        {
            var pass = TakePass(backlog);
            var hasPage = await pass.MoveNextAsync().ConfigureAwait(false);
            lock (gate)
            {
                foreach (var (value, dueMs) in hasPage ? pass.Current : [])
                {
                    Queue(value, dueMs, backlog);
                    backlog.NoteRead(dueMs);
                }

                if (hasPage)
                    passes[backlog] = pass;
                else
                    backlog.EndPass(isComplete: true);
            }
        }
        catch (Exception failure)
        {
            LogUnlessOfStore(failure);
            lock (gate)
                backlog.EndPass(isComplete: false);
            await Task.Delay(TimeSpan.FromMilliseconds(RetryMs), context.Transport.Time).ConfigureAwait(false);
        }

        lock (gate)
            reading.Remove(backlog);
        Run();
    }

    private IAsyncEnumerator<List<(StateKey Key, long DueMs)>> TakePass(Backlog backlog)
    {
        lock (gate)
        {
            if (passes.Remove(backlog, out var paused))
                return paused;
            var (afterMs, untilMs) = backlog.BeginPass(WindowEndMs);
            return shard.FindDueAsync(untilMs, afterMs: afterMs).GetAsyncEnumerator();
        }
    }

    private async Task ScanAsync(long afterMs, long untilMs)
    {
        Exception? failure = null;
        var found = 0;
        try
        {
            await foreach (var page in shard.FindDueAsync(untilMs, afterMs: afterMs).ConfigureAwait(false))
            {
                lock (gate)
                    found += page.Count(one => Queue(one.Key, one.DueMs));
                Run();
                // Pages from memory come at once, and the scans of all shards would take every thread.
                await Task.Yield();
            }

            await work.DeclareJobsAsync().ConfigureAwait(false);
            await ShiftTimersAsync().ConfigureAwait(false);
        }
        catch (Exception thrown)
        {
            failure = thrown;
            LogUnlessOfStore(thrown);
        }

        lock (gate)
        {
            isScanning = false;
            if (failure is ShardStoreException)
                scanMs = context.NowMs + RetryMs;
            if (failure is not null)
                fullScanMs = 0;
            else if (afterMs == 0)
                fullScanMs = context.NowMs + (found / RereadsPerMs);
        }

        Run();
    }

    private void LogUnlessOfStore(Exception failure)
    {
        if (failure is not ShardStoreException)
            LogWorkFailed(context.Log, failure, shard.Shard.ToString());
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
