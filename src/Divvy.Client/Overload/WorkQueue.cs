namespace Divvy.Client.Overload;

/// <summary>Work that keeps a thread busy waits here rather than in the thread pool. Thread-safe.</summary>
/// <remarks>The pool holds one item of it at a time, so heartbeats, timers and sockets never stand behind thousands.
/// What nobody waits for any more is dropped. Once the oldest has spent half of its time here the newest goes first:
/// served in order, all of a queue that does not shrink would be done just too late.</remarks>
/// <param name="time">The clock of <see cref="IQueuedWork.DueMs"/>.</param>
/// <param name="schedule">Has a thread execute the item.</param>
internal sealed class WorkQueue(TimeProvider time, Action<IThreadPoolWorkItem> schedule) : IThreadPoolWorkItem
{
    /// <summary>A handler that takes longer before it first waits is such work.</summary>
    public static readonly TimeSpan Heavy = TimeSpan.FromMilliseconds(0.5);

    /// <summary>For how long a thread goes on with more, so that a pool that is full of other things does not reduce
    /// this queue to one item a round.</summary>
    private const long TurnMs = 10;

    private readonly Lock gate = new();
    private readonly LinkedList<(IQueuedWork Work, long HalfTimeMs)> waiting = [];
    private bool isScheduled;

    public WorkQueue(TimeProvider time)
        : this(time, static item => ThreadPool.UnsafeQueueUserWorkItem(item, preferLocal: false))
    {
    }

    public void Add(IQueuedWork work)
    {
        lock (gate)
        {
            waiting.AddLast((work, (time.NowMs() + work.DueMs) / 2));
            Schedule();
        }
    }

    public void Execute()
    {
        lock (gate)
            isScheduled = false;
        var nowMs = time.NowMs();
        for (var endMs = nowMs + TurnMs; nowMs < endMs && Take(nowMs) is { } work; nowMs = time.NowMs())
        {
            if (IsWanted(work, nowMs))
                work.Run();
            else
                work.Drop();
        }
    }

    private static bool IsWanted(IQueuedWork work, long nowMs) => !work.IsCancelled && nowMs < work.DueMs;

    private IQueuedWork? Take(long nowMs)
    {
        lock (gate)
        {
            if (waiting.First is not { } oldest)
                return null;
            var next = nowMs >= oldest.Value.HalfTimeMs && IsWanted(oldest.Value.Work, nowMs) ? waiting.Last! : oldest;
            waiting.Remove(next);
            Schedule();
            return next.Value.Work;
        }
    }

    private void Schedule()
    {
        if (isScheduled || waiting.Count == 0)
            return;
        isScheduled = true;
        schedule(this);
    }
}
