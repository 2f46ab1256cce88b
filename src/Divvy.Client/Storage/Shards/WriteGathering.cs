namespace Divvy.Client.Storage;

/// <summary>Lets the work that is queued in the thread pool run before a commit starts, so that its writes share that
/// commit. An idle process does not wait.</summary>
internal static class WriteGathering
{
    /// <summary>A request passes the pool's queue several times on its way to a write.</summary>
    private const int MaxYields = 8;

    /// <summary>So a starved pool delays a commit only once.</summary>
    private static readonly TimeSpan maxWait = TimeSpan.FromMilliseconds(2);

    public static async ValueTask WaitAsync(TimeProvider time)
    {
        var start = time.GetTimestamp();
        for (var yields = 0; yields < MaxYields; yields++)
        {
            if (ThreadPool.PendingWorkItemCount == 0 || time.GetElapsedTime(start) >= maxWait)
                return;
            await Task.Yield();
        }
    }
}
