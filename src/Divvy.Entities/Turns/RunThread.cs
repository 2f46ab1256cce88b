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
    private Queue<(Task Load, Action Give)>? loads;
    private Queue<(Thread Thread, ManualResetEventSlim Signal)>? returning;
    private SleepWatch? watch;
    private Thread? holder;
    private int steps;
    private int piecesSinceReply;
    private int outsideEvents;
    private int timeouts;
    private int sleeps;
    private Action? whenQuiet;

    /// <summary>The code has blocked while it got a reply, so it gets the others without the place.</summary>
    private bool blocksUnreported;

    /// <summary>The code has blocked while it held a lock, so a wait for a lock gives up the place too.</summary>
    private bool blocksInLocks;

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

    public Waits Waits => new(Volatile.Read(ref outsideEvents), Volatile.Read(ref timeouts));

    private bool IsHolder => holder == Thread.CurrentThread;

    /// <summary>Whether the current code flows from that of the run. A timer's callback does not.</summary>
    private bool IsOwnFlow => (EntityTurn.Current?.Thread ?? KeyedRequest.Handler?.Thread) == this;

    private bool IsLoading => loads?.Count > 0;

    private bool HasWork => pieces?.Count > 0 || (IsLoading ? loads!.Peek().Load.IsCompleted : mayHaveReply);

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

    /// <summary>The code has stopped waiting for a call.</summary>
    public void NoteTimeout()
    {
        Interlocked.Increment(ref outsideEvents);
        Interlocked.Increment(ref timeouts);
    }

    /// <summary>Runs an action once the code has done nothing for a moment. A library that awaits the code's callback
    /// continues through the thread pool, which the runtime does not report.</summary>
    public void CallWhenQuiet(Action action)
    {
        lock (gate)
        {
            whenQuiet = action;
            Watch();
        }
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

    /// <summary>Gives the result of reading the entity's own values like a reply, and before any other. Another run may
    /// have them in memory, and must continue in the same order.</summary>
    public ValueTask<T> Follow<T>(Task<T> load)
    {
        var given = new TaskCompletionSource<T>();
        lock (gate)
            (loads ??= []).Enqueue((load, () => given.SetFromTask(load)));
        if (load.IsCompleted)
            Wake();
        else
            load.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(Wake);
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
            // A background task that yields inside SuppressFlow belongs to no run.
            if (hasEnded || (piece.Context is null && IsHolder && !isGiving))
            {
                ThreadPool.UnsafeQueueUserWorkItem(static late => late.Run(), piece, preferLocal: false);
                return;
            }

            (pieces ??= []).Enqueue(piece);
            if (IsHolder)
                return;
            Interlocked.Increment(ref outsideEvents);
            if (!IsOwnFlow)
                Interlocked.Increment(ref timeouts);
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
            if (!blocksInLocks && LockWaits.IsCurrent())
            {
                var keptMs = LockWaits.KeepsPlaceFor(millisecondsTimeout);
                var result = WaitHelper(waitHandles, waitAll, keptMs);
                if (result != WaitHandle.WaitTimeout || keptMs == millisecondsTimeout)
                    return result;
                blocksInLocks = true;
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
        lock (gate)
        {
            if (!IsHolder || returning?.Count > 0 || !HasWork)
                return false;
            steps++;
            if (pieces?.Count > 0 && piecesSinceReply++ < MaxPiecesPerReply)
                piece = pieces.Dequeue();
            else if (!IsLoading)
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
        else if (FindReply() is { } reply)
        {
            Wake();
            if (blocksUnreported)
                Exit();
            reply();
        }

        return true;
    }

    private Action? FindReply()
    {
        lock (gate)
        {
            if (IsLoading)
                return loads!.Peek().Load.IsCompleted ? loads.Dequeue().Give : null;
        }

        return TakeReply?.Invoke();
    }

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
        var signal = new ManualResetEventSlim();
        lock (gate)
        {
            Interlocked.Increment(ref outsideEvents);
            if (hasEnded || TryEnter())
                return;
            (returning ??= []).Enqueue((Thread.CurrentThread, signal));
            Schedule();
        }

        signal.Wait(Timeout.Infinite);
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
            next.Signal.Set();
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
            Watch();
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

    private void Watch()
    {
        if (!hasEnded)
            (watch ??= new(time, Inspect)).Start(steps);
    }

    /// <summary>Looks after code that waits or continues in a way which the runtime does not report.</summary>
    private void Inspect(int stepsBefore)
    {
        Action? quiet = null;
        var isPolling = false;
        lock (gate)
        {
            watch!.NoteFired();
            var isAsleep = steps == stepsBefore && holder is not null && SleepWatch.IsAsleep(holder);
            sleeps = isAsleep ? sleeps + 1 : 0;
            if (isAsleep || (steps == stepsBefore && holder is null))
                quiet = Interlocked.Exchange(ref whenQuiet, null);
            blocksUnreported |= isAsleep && isGiving;
            if (isAsleep && (isGiving || sleeps > SleepWatch.MaxSleeps))
                Release();
            else
                isPolling = isAsleep;
            if (holder is not null || whenQuiet is not null)
                Watch();
        }

        quiet?.Invoke();
        while (isPolling && FindReply() is { } reply)
            reply();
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
