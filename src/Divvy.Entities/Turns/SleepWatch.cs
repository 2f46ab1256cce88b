namespace Divvy.Entities;

/// <summary>Has a <see cref="RunThread"/> look at its code again after a moment. Guarded by that thread's lock.
/// </summary>
/// <remarks>The runtime reports no <c>Thread.Sleep</c>, and no wait after <c>ConfigureAwait(false)</c>. Code that waits
/// for a reply in one of these ways would never get it.</remarks>
/// <param name="time">The clock.</param>
/// <param name="inspect">Gets the number that <see cref="Start"/> has got.</param>
internal sealed class SleepWatch(TimeProvider time, Action<int> inspect) : IDisposable
{
    /// <summary>A piece that sleeps for more periods loses its place, because it may wait for another piece.</summary>
    public const int MaxSleeps = 40;

    private static readonly TimeSpan period = TimeSpan.FromMilliseconds(25);

    private ITimer? timer;
    private bool isStarted;
    private volatile int stepsAtStart;

    public static bool IsAsleep(Thread thread) => thread.ThreadState.HasFlag(ThreadState.WaitSleepJoin);

    /// <summary>Has no effect until the last start has fired.</summary>
    public void Start(int steps)
    {
        if (isStarted)
            return;
        isStarted = true;
        stepsAtStart = steps;
        if (timer is null)
            timer = time.CreateTimer(_ => inspect(stepsAtStart), null, period, Timeout.InfiniteTimeSpan);
        else
            timer.Change(period, Timeout.InfiniteTimeSpan);
    }

    public void NoteFired() => isStarted = false;

    public void Dispose() => timer?.Dispose();
}
