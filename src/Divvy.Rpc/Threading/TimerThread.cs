namespace Divvy.Rpc.Threading;

/// <summary>The system's clock, with timers that fire on one dedicated thread instead of the thread pool. The thread
/// sleeps until the next deadline. Thread-safe.</summary>
/// <remarks>Callbacks run one at a time, so one that blocks delays the others. It is meant for few timers. A periodic
/// timer fires at multiples of its period, so that timers with related periods share one wake-up.</remarks>
internal sealed class TimerThread : TimeProvider, IDisposable
{
    private readonly object sync = new();
    private readonly List<ThreadTimer> armed = [];
    private readonly Thread thread;
    private readonly long origin;
    private bool isDisposed;

    public TimerThread(string name)
    {
        origin = GetTimestamp();
        thread = new Thread(Run) { Name = name, IsBackground = true };
        thread.UnsafeStart();
    }

    private TimeSpan Now => GetElapsedTime(origin);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new ThreadTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Waits for the callback that is running. No timer fires afterwards.</summary>
    public void Dispose()
    {
        lock (sync)
        {
            isDisposed = true;
            Monitor.Pulse(sync);
        }
        if (thread != Thread.CurrentThread)
            thread.Join();
    }

    private void Run()
    {
        // Always short, because these are the threads that notice a sudden load.
        TimeSlice.Set(TimeSlice.CallingThread, isShort: true);
        while (WaitForNext() is { } timer)
            timer.Fire();
    }

    private ThreadTimer? WaitForNext()
    {
        lock (sync)
        {
            while (!isDisposed)
            {
                var next = armed.MinBy(static timer => timer.Due);
                var now = Now;
                if (next?.Due <= now)
                {
                    Rearm(next, now);
                    return next;
                }
                var waitMs = next is null ? Timeout.Infinite : Math.Ceiling((next.Due - now).TotalMilliseconds);
                Monitor.Wait(sync, (int)Math.Min(waitMs, int.MaxValue));
            }
            return null;
        }
    }

    private void Rearm(ThreadTimer timer, TimeSpan now)
    {
        if (timer.Period > TimeSpan.Zero)
            timer.Due = TimeSpan.FromTicks(((now.Ticks / timer.Period.Ticks) + 1) * timer.Period.Ticks);
        else
            armed.Remove(timer);
    }

    private sealed class ThreadTimer(TimerThread owner, TimerCallback callback, object? state) : ITimer
    {
        private bool isDisposed;

        public TimeSpan Due { get; set; }

        public TimeSpan Period { get; private set; }

        public void Fire() => callback(state);

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (owner.sync)
            {
                owner.armed.Remove(this);
                if (isDisposed || dueTime == Timeout.InfiniteTimeSpan)
                    return !isDisposed;
                Due = owner.Now + dueTime;
                Period = period;
                owner.armed.Add(this);
                Monitor.Pulse(owner.sync);
                return true;
            }
        }

        public void Dispose()
        {
            lock (owner.sync)
            {
                isDisposed = true;
                owner.armed.Remove(this);
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
