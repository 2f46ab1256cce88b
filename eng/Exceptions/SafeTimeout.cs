using Microsoft.Extensions.Logging;

namespace Divvy;

// A token that is cancelled after a delay. The base class's own timer would throw the exceptions of the token's
// callbacks on the thread pool, which ends the process.
[Microsoft.CodeAnalysis.Embedded]
internal sealed class SafeTimeout : CancellationTokenSource
{
    private readonly ILogger? logger;
    private readonly ITimer? timer;

    public SafeTimeout(TimeSpan delay, TimeProvider time, ILogger? logger = null)
    {
        this.logger = logger;
        if (delay == TimeSpan.Zero)
        {
            Cancel();
            return;
        }

        using (ExecutionContext.SuppressFlow())
            timer = time.CreateTimer(Expire, this, delay, Timeout.InfiniteTimeSpan);
    }

    // Counts another delay from now.
    public void Restart(TimeSpan delay) => timer?.Change(delay, Timeout.InfiniteTimeSpan);

    protected override void Dispose(bool disposing)
    {
        timer?.Dispose();
        base.Dispose(disposing);
    }

    private static void Expire(object? state)
    {
        var self = (SafeTimeout)state!;
        self.CancelSafely(self.logger);
    }
}
