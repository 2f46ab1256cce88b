using System.Runtime.CompilerServices;

namespace Divvy.Entities;

/// <summary>Runs the code of one turn or keyed request one piece at a time, also in concurrent branches (E31 in
/// docs/design/entities.md). Thread-safe.</summary>
/// <remarks><para>A piece is the code between two awaits. Any thread of the pool can run it, but only the thread that
/// holds the run's one <i>place</i>. Code that blocks gives up the place while it waits.</para>
/// <para>When no piece can run, the holder hands one reply to the code. It does so without a synchronization context,
/// so a continuation after <c>ConfigureAwait(false)</c> runs at once, and any other is queued. Either way all that
/// follows from a reply has happened before the next one is given.</para></remarks>
internal sealed class RunThread : SynchronizationContext, IThreadPoolWorkItem
{
    /// <summary>Code that polls with <c>Task.Yield</c> is never idle, so it gets a reply after this many pieces.
    /// </summary>
    private const int MaxPiecesPerReply = 1000;

    private readonly Lock gate = new();
    private readonly TimeProvider time;
    private Queue<Piece>? pieces;
    private Queue<Action>? loaded;
    private Queue<(Thread Thread, TaskCompletionSource Signal)>? returning;
    private SleepWatch? watch;
    private Thread? holder;
    private int steps;
    private int piecesSinceReply;
    private int loads;
    private int outsideEvents;
    private bool mayHaveReply;
    private bool isScheduled;

    /// <summary>The holder gives a reply, so the code that it runs has no synchronization context.</summary>
    private bool isGiving;

    private bool hasEnded;

    /// <param name="time">The clock of the <see cref="SleepWatch"/>.</param>
    public RunThread(TimeProvider time)
    {
        this.time = time;
        SetWaitNotificationRequired();
    }

    /// <summary>Admits each continuation; null: the thread pool does.</summary>
    public SynchronizationContext? Outer { get; set; }

    /// <summary>Returns the action that gives the code its next reply; null: there is none.</summary>
    public Func<Action?>? TakeReply { get; set; }

    /// <summary>How often the code has continued for another reason than a reply, such as a timer.</summary>
    public int OutsideEvents => Volatile.Read(ref outsideEvents);

    private bool IsHolder => holder == Thread.CurrentThread;

    private bool HasWork => pieces?.Count > 0 || loaded?.Count > 0 || (mayHaveReply && loads == 0);

    /// <summary>Takes the place for the first piece. Call <see cref="Exit"/> on the same thread afterwards.</summary>
    public bool TryEnter() => Interlocked.CompareExchange(ref holder, Thread.CurrentThread, null) is null;

    /// <summary>Gives up the place, if the current thread holds it.</summary>
    public void Exit()
    {
        lock (gate)
        {
            if (IsHolder)
                Release();
        }
    }

    /// <summary>Runs code up to its first await as a piece of this run.</summary>
    public ValueTask<T> Begin<T>(Func<ValueTask<T>> code)
    {
        var previous = Current;
        if (!TryEnter())
            return code();
        SetSynchronizationContext(this);
        try
        {
            return code();
        }
        finally
        {
            SetSynchronizationContext(previous);
            Exit();
        }
    }

    /// <summary>Continues as a piece of this run. Await the result in an async method.</summary>
    public YieldAwaitable Switch()
    {
        SetSynchronizationContext(this);
        return Task.Yield();
    }

    /// <summary>The code makes a call. That is an outside event if it has left the thread.</summary>
    public void NoteCall()
    {
        if (!IsHolder)
            Interlocked.Increment(ref outsideEvents);
    }

    /// <summary><see cref="TakeReply"/> may have a reply now.</summary>
    public void Wake()
    {
        lock (gate)
        {
            mayHaveReply = true;
            Schedule();
        }
    }

    /// <summary>Gives no reply while the code waits for the entity's own values, which another run may have in memory.
    /// </summary>
    public ValueTask<T> Follow<T>(ValueTask<T> load)
    {
        if (load.IsCompleted)
            return load;
        var given = new TaskCompletionSource<T>();
        _ = FollowAsync(load.AsTask(), given);
        return new(given.Task);
    }

    /// <summary>From here on, the code that is left runs on the thread pool like any other.</summary>
    public void End()
    {
        lock (gate)
        {
            hasEnded = true;
            watch?.Dispose();
            Release();
        }
    }

    public override void Post(SendOrPostCallback d, object? state)
    {
        var piece = new Piece(d, state, ExecutionContext.Capture());
        lock (gate)
        {
            if (hasEnded)
            {
                ThreadPool.UnsafeQueueUserWorkItem(static late => late.Run(), piece, preferLocal: false);
                return;
            }

            (pieces ??= []).Enqueue(piece);
            if (IsHolder)
                return;
            Interlocked.Increment(ref outsideEvents);
            Schedule();
        }
    }

    public override int Wait(IntPtr[] waitHandles, bool waitAll, int millisecondsTimeout)
    {
        SetSynchronizationContext(null);
        try
        {
            if (!IsHolder)
                return WaitHelper(waitHandles, waitAll, millisecondsTimeout);
            if (LockWaits.IsCurrent())
            {
                var keptMs = LockWaits.KeepsPlaceFor(millisecondsTimeout);
                var result = WaitHelper(waitHandles, waitAll, keptMs);
                if (result != WaitHandle.WaitTimeout || keptMs == millisecondsTimeout)
                    return result;
            }

            return WaitWithoutPlace(waitHandles, waitAll, millisecondsTimeout);
        }
        finally
        {
            SetSynchronizationContext(this);
        }
    }

    public override SynchronizationContext CreateCopy() => this;

    void IThreadPoolWorkItem.Execute()
    {
        lock (gate)
        {
            isScheduled = false;
            if (!TryEnter())
                return;
        }

        try
        {
            SetSynchronizationContext(null);
            while (RunNext())
                SetSynchronizationContext(null);
        }
        finally
        {
            SetSynchronizationContext(null);
            Exit();
        }
    }

    /// <summary>False: there is nothing to run, or another thread is to continue.</summary>
    private bool RunNext()
    {
        Piece? piece = null;
        Action? give = null;
        lock (gate)
        {
            if (!IsHolder || returning?.Count > 0 || !HasWork)
                return false;
            steps++;
            if (pieces?.Count > 0 && piecesSinceReply++ < MaxPiecesPerReply)
                piece = pieces.Dequeue();
            else if (loaded?.TryDequeue(out give) != true && loads == 0)
                mayHaveReply = false;
            isGiving = piece is null;
            if (isGiving)
                piecesSinceReply = 0;
        }

        if (piece is { } next)
        {
            SetSynchronizationContext(hasEnded ? null : this);
            next.Run();
        }
        else if ((give ?? FindReply()) is { } reply)
        {
            Wake();
            reply();
        }

        return true;
    }

    private Action? FindReply() => Volatile.Read(ref loads) == 0 ? TakeReply?.Invoke() : null;

    private int WaitWithoutPlace(IntPtr[] waitHandles, bool waitAll, int millisecondsTimeout)
    {
        Exit();
        try
        {
            return WaitHelper(waitHandles, waitAll, millisecondsTimeout);
        }
        finally
        {
            Reenter();
        }
    }

    private void Reenter()
    {
        var signal = new TaskCompletionSource();
        lock (gate)
        {
            Interlocked.Increment(ref outsideEvents);
            if (hasEnded || TryEnter())
                return;
            (returning ??= []).Enqueue((Thread.CurrentThread, signal));
            Schedule();
        }

        signal.Task.Wait();
    }

    /// <summary>Call it under the lock.</summary>
    private void Release()
    {
        holder = null;
        isGiving = false;
        steps++;
        while (returning?.TryDequeue(out var next) == true)
        {
            holder = hasEnded ? null : next.Thread;
            next.Signal.SetResult();
            if (!hasEnded)
                break;
        }

        if (HasWork || returning?.Count > 0)
            Schedule();
    }

    /// <summary>Makes sure that somebody continues. Call it under the lock.</summary>
    private void Schedule()
    {
        if (holder is not null)
        {
            if (!hasEnded)
                (watch ??= new(time, Inspect)).Start(steps);
            return;
        }

        if (isScheduled)
            return;
        isScheduled = true;
        if (Outer is null)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        else
            Outer.Post(static self => ((IThreadPoolWorkItem)self!).Execute(), this);
    }

    /// <summary>Keeps code alive that waits in a way which the runtime does not report.</summary>
    private void Inspect(int stepsBefore)
    {
        lock (gate)
        {
            watch!.NoteFired();
            if (holder is null || hasEnded)
                return;
            Schedule();
            if (steps != stepsBefore || !SleepWatch.IsAsleep(holder))
                return;
            if (isGiving)
            {
                Release();
                return;
            }
        }

        while ((TakeLoaded() ?? FindReply()) is { } reply)
            reply();
    }

    private Action? TakeLoaded()
    {
        lock (gate)
            return loaded?.Count > 0 ? loaded.Dequeue() : null;
    }

    private async Task FollowAsync<T>(Task<T> load, TaskCompletionSource<T> given)
    {
        Interlocked.Increment(ref loads);
        await ((Task)load).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (gate)
        {
            (loaded ??= []).Enqueue(() => given.SetFromTask(load));
            Interlocked.Decrement(ref loads);
            Schedule();
        }
    }

    private readonly record struct Piece(SendOrPostCallback Callback, object? State, ExecutionContext? Context)
    {
        public void Run()
        {
            if (Context is null)
                Callback(State);
            else
                ExecutionContext.Run(Context, new(Callback), State);
        }
    }
}
