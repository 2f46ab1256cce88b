namespace Divvy.Client.Overload;

/// <summary>Work that keeps a thread busy waits here rather than in the thread pool. Thread-safe.</summary>
/// <remarks>The pool holds one item of it at a time, so heartbeats, timers and sockets never stand behind thousands.
/// What nobody waits for any more is dropped. Once the oldest has spent half of its time here the newest goes first:
/// served in order, all of a queue that does not shrink would be done just too late.</remarks>
/// <param name="time">The clock of <see cref="IQueuedWork.DueMs"/>.</param>
/// <param name="schedule">Has a thread execute the item.</param>
internal sealed class WorkQueue(TimeProvider time, Action<IThreadPoolWorkItem> schedule) : IThreadPoolWorkItem
{
    private readonly Lock gate = new();
    private readonly LinkedList<(IQueuedWork Work, long HalfTimeMs)> waiting = [];

    public void Add(IQueuedWork work)
    {
        lock (gate)
        {
            waiting.AddLast((work, (time.NowMs() + work.DueMs) / 2));
            if (waiting.Count > 1)
                return;
        }
        schedule(this);
    }

    public void Execute()
    {
        while (true)
        {
            var (work, isWanted, hasMore) = Take();
            if (isWanted)
            {
                if (hasMore)
                    schedule(this);
                work.Run();
                return;
            }
            work.Drop();
            if (!hasMore)
                return;
        }
    }

    private static bool IsWanted(IQueuedWork work, long nowMs) => !work.IsCancelled && nowMs < work.DueMs;

    private (IQueuedWork Work, bool IsWanted, bool HasMore) Take()
    {
        lock (gate)
        {
            var (oldest, nowMs) = (waiting.First!, time.NowMs());
            var next = nowMs >= oldest.Value.HalfTimeMs && IsWanted(oldest.Value.Work, nowMs) ? waiting.Last! : oldest;
            waiting.Remove(next);
            return (next.Value.Work, IsWanted(next.Value.Work, nowMs), waiting.Count > 0);
        }
    }
}
