namespace Divvy.Store.Replication;

/// <summary>A loop that borrows a thread of the pool while it has work. Whoever wakes it is mostly on such a thread,
/// which goes on with it, so nobody is woken. Its step must not wait for long.</summary>
internal sealed class PoolLoop(Func<bool> step, Action<Exception> failed) : IWorkLoop, IThreadPoolWorkItem
{
    /// <summary>After this many steps it queues again. A long replay would otherwise keep the connections to the other
    /// members from the pool until they time out.</summary>
    internal const int StepsPerTurn = 8;

    private readonly Lock stepping = new();
    private volatile bool hasEnded;

    /// <summary>Calls of <see cref="Wake"/> that no step has followed yet. Above 0 the loop is queued or runs.
    /// </summary>
    private int wakes;

    public void Wake()
    {
        if (Interlocked.Increment(ref wakes) == 1)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    public void Dispose()
    {
        hasEnded = true;
        stepping.EnterScope().Dispose();
    }

    void IThreadPoolWorkItem.Execute()
    {
        try
        {
            var steps = 0;
            for (var seen = Volatile.Read(ref wakes); seen > 0; seen = Interlocked.Add(ref wakes, -seen))
            {
                lock (stepping)
                {
                    while (!hasEnded && step())
                    {
                        if (++steps < StepsPerTurn)
                            continue;
                        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
                        return;
                    }
                }
            }
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The wakes stay counted, so it is never queued again.
            failed(failure);
        }
    }
}
