namespace Divvy.Lab.Bridging;

/// <summary>Where the threads of a lane wait for a time or for each other. Conditions and changes run under its lock.
/// </summary>
internal sealed class WaitingRoom(TimeProvider time)
{
    public static readonly TimeSpan Never = TimeSpan.MaxValue;

    private readonly object gate = new();
    private bool isClosed;

    public TimeSpan Now => time.GetElapsedTime(0);

    /// <summary>Blocks until a time, which is asked for again after every change.</summary>
    /// <exception cref="OperationCanceledException">The room was closed.</exception>
    public void Until(Func<TimeSpan> due)
    {
        lock (gate)
        {
            while (!isClosed)
            {
                var at = due();
                var left = Math.Ceiling((at - Now).TotalMilliseconds);
                if (left <= 0)
                    return;
                using var timer = at == Never
                    ? null
                    : time.CreateTimer(_ => Wake(), null, TimeSpan.FromMilliseconds(left), Timeout.InfiniteTimeSpan);
                if (Now < at)
                    Monitor.Wait(gate);
            }
        }
        throw new OperationCanceledException();
    }

    public void Change(Action change)
    {
        lock (gate)
        {
            change();
            Monitor.PulseAll(gate);
        }
    }

    public void Wake() => Change(static () => { });

    public void Close() => Change(() => isClosed = true);
}
