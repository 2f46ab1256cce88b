using Divvy.Rpc.Sharding;

namespace Divvy.Client.Containment;

/// <summary>One run of the application's code that the servers know of. Thread-safe.</summary>
/// <remarks>Code that awaits something ends no process. So a run follows its execution context, to know when it is on
/// a thread. A suspect also has this as its synchronization context, so that it continues after an <c>await</c> only
/// once that is recorded.</remarks>
/// <param name="queue">Decides when it executes.</param>
/// <param name="work">What it runs: one suspect, or any amount of other work.</param>
internal sealed class RecordedRun(RunQueue queue, IReadOnlyList<WorkName> work) : SynchronizationContext, IDisposable
{
    private static readonly AsyncLocal<RecordedRun?> current = new(static change =>
    {
        change.CurrentValue?.AddThreads(1);
        change.PreviousValue?.AddThreads(-1);
    });

    private readonly TaskCompletionSource permit = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool hasEntered;
    private volatile bool isInconclusive;
    private int threads;
    private long leftThreadMs;
    private bool hasEnded;

    public IReadOnlyList<WorkName> Work => work;

    /// <summary>Completes when the run may begin.</summary>
    public Task Permitted => permit.Task;

    /// <summary>Called when the code has run to its end.</summary>
    public Action<RecordedRun>? Survived { get; init; }

    /// <summary>Whether it runs as a suspect. Known once it is permitted.</summary>
    public bool IsTrial { get; set; }

    public bool HasEnded => Volatile.Read(ref hasEnded);

    /// <summary>Whether its code is on a thread, or is about to be.</summary>
    public bool IsOnThread => !hasEntered || Volatile.Read(ref threads) > 0;

    public long LeftThreadMs => Volatile.Read(ref leftThreadMs);

    /// <summary>The code that follows is Divvy's own, so its retries do not make a waiting run count as executing.
    /// Call it in an async method.</summary>
    public static void Leave() => current.Value = null;

    public void Permit() => permit.TrySetResult();

    /// <summary>The code that follows is the run's. Call it in an async method, which restores the previous contexts
    /// for its caller.</summary>
    public void Enter()
    {
        current.Value = this;
        hasEntered = true;
        if (IsTrial)
            SetSynchronizationContext(this);
    }

    /// <summary>A run that was cut short, or has run out of memory, proves nothing.</summary>
    public void NoteFailure(Exception? failure)
    {
        if (failure is OperationCanceledException or TimeoutException or OutOfMemoryException)
            isInconclusive = true;
    }

    public override void Post(SendOrPostCallback d, object? state) =>
        queue.Resume(this, () => ThreadPool.UnsafeQueueUserWorkItem(_ => Continue(d, state), null));

    /// <summary>Counts a continuation from the moment at which it is let through.</summary>
    public void ExpectContinuation() => Interlocked.Increment(ref threads);

    public override SynchronizationContext CreateCopy() => this;

    public void Dispose()
    {
        if (Interlocked.Exchange(ref hasEnded, true))
            return;
        if (hasEntered && !isInconclusive)
            Survived?.Invoke(this);
        queue.Remove(this);
    }

    private void Continue(SendOrPostCallback callback, object? state)
    {
        SetSynchronizationContext(HasEnded ? null : this);
        callback(state);
        SetSynchronizationContext(null);
        AddThreads(-1);
    }

    private void AddThreads(int change)
    {
        if (HasEnded)
            return;
        if (IsTrial)
            Volatile.Write(ref leftThreadMs, queue.NowMs);
        Interlocked.Add(ref threads, change);
        // It has continued without its synchronization context, so the record races with a crash.
        if (IsTrial && change > 0)
            queue.Signal();
    }
}
