using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using Divvy.Client.Calls.Server;
using Divvy.Client.Containment;
using Divvy.Client.Shapes;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;

namespace Divvy.Entities;

/// <summary>The application's part of a turn: runs the method apart from its caller, within its time limit, and makes a
/// reply of its result or failure (E2 and E14 in docs/design/entities.md).</summary>
/// <remarks>Await it, and then call <see cref="EndAsync"/>. The method starts only once the turn has been suspended. So
/// if it blocks its thread, <see cref="TryAbandon"/> can resume the turn on another one, and no turn needs a timer. A
/// quick read saves that step; if it blocks, its caller waits for it, but its entity does not.</remarks>
/// <param name="turn">The turn.</param>
/// <param name="activation">Its entity.</param>
/// <param name="stored">The state that it starts from.</param>
/// <param name="hasOwnThread">No caller is on the current stack, so the method may block it.</param>
internal sealed class MethodRun(EntityTurn turn, Activation activation, StoredValue? stored, bool hasOwnThread)
    : INotifyCompletion
{
    private const long Abandoned = -1;

    private static readonly TimeSpan slow = TimeSpan.FromMilliseconds(1);

    private readonly long start = turn.Shard.Time.GetTimestamp();
    private readonly Activity? span = EntityTelemetry.Start(turn);
    private readonly TurnObjects objects = new(turn, activation, stored);

    /// <summary>When the method took its thread, plus one; 0: it does not hold one.</summary>
    private long runningSince;

    private Action? resume;
    private ValueTask run;
    private FilteredCall? filtered;
    private bool hasEnteredMethod;

    /// <summary>Null: the crash guard does not follow the method.</summary>
    public RecordedRun? Recorded { get; init; }

    public bool IsCompleted => turn.IsReadOnly && !Method.IsSlow;

    private EntityMethod Method => turn.Method!;

    /// <summary>The reply to a turn that this version cannot run as it was meant (E21); null: it can.</summary>
    public static EntityReply? Reject(EntityTurn turn)
    {
        var invocation = turn.Source.Invocation;
        var reply = turn switch
        {
            { Hosted: null } => EntityReply.Failed(
                Outcome.UnknownMethod,
                $"The owner does not host the entity class {turn.Type}: it needs AddEntity, or another version."),
            { Method: null } => EntityReply.Failed(
                Outcome.UnknownMethod, $"The owner's version of {turn.Type} has no method {invocation.Method}."),
            { Method.ArgumentCount: { } known } when invocation.RequiredArguments > known => EntityReply.Failed(
                Outcome.Unreadable,
                $"The owner's version of {turn.Type}.{invocation.Method} takes {known} arguments, but has got"
                    + $" {invocation.RequiredArguments}."),
            { Source: CallSource { IsMisread: true } } => EntityReply.Failed(
                Outcome.Unreadable,
                $"A version with other parameters of {turn.Type}.{invocation.Method} has begun this call. Run that"
                    + " version again to finish it."),
            { Hosted.Type.Traits.KeyType: { } type } when KeyText.Normalize(turn.Key, type) != turn.Key =>
                EntityReply.Failed(
                    Outcome.Unreadable, $"The owner's version of {turn.Type} takes only keys of the type {type.Name}."),
            _ when invocation.Context?.CalculateSize() > EntityCallContext.MaxBytes => EntityReply.Failed(
                Outcome.TooLarge, $"The context of the call has more than {EntityCallContext.MaxBytes} bytes."),
            _ => null,
        };
        if (reply is not null)
            EntityTelemetry.Rejects(turn, reply);
        return reply;
    }

    public MethodRun GetAwaiter() => this;

    public void OnCompleted(Action continuation)
    {
        resume = continuation;
        if (hasOwnThread)
            Invoke(start);
        else
            ThreadPool.QueueUserWorkItem(static self => self.Invoke(null), this, preferLocal: true);
    }

    public void GetResult()
    {
        if (resume is null)
            Invoke(start);
    }

    /// <summary>Gives up a method that has blocked its thread for too long. Call it under the activation's lock.
    /// </summary>
    /// <returns>True: the turn cannot be resumed, so the caller must remove it from its queue.</returns>
    public bool TryAbandon()
    {
        if (Volatile.Read(ref runningSince) is not (> 0 and var since)
            || turn.Shard.Time.GetElapsedTime(since - 1) <= turn.Context.Options.TurnTimeout
            || Interlocked.CompareExchange(ref runningSince, Abandoned, since) != since)
            return false;
        turn.HasTimedOut = true;
        Method.IsSlow = true;
        turn.Leave();
        activation.Retire();
        return resume is null || !ThreadPool.UnsafeQueueUserWorkItem(static next => next(), resume, false);
    }

    /// <exception cref="ShardStoreException">The store has failed, or the turn has lost its place in the queue.
    /// </exception>
    /// <exception cref="OperationCanceledException">The turn was called off.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<EntityReply> EndAsync()
    {
        EntityReply? reply = null;
        Exception? thrown = null;
        var isAbandoned = Volatile.Read(ref runningSince) == Abandoned;
        var hasLostItsPlace = isAbandoned && resume is null;
        try
        {
            if (hasLostItsPlace)
                throw new ShardStoreException(ShardStoreFailure.Unavailable, TimedOut(turn));
            if (isAbandoned)
                throw new TimeoutException();
            await (run.IsCompleted ? run : new(AwaitAsync())).ConfigureAwait(false);
            reply = Succeed();
            return reply;
        }
        catch (Exception failure) when (!hasLostItsPlace)
        {
            thrown = failure;
            Recorded?.NoteFailure(failure);
            reply = Fail(failure);
            return reply;
        }
        finally
        {
            turn.Leave();
            turn.Thread.End();
            var elapsed = turn.Shard.Time.GetElapsedTime(start);
            // The retry that waits for a resumed turn needs only its receipt.
            activation.LastDuration = turn.IsResumed ? TimeSpan.Zero : elapsed;
            activation.LastWasCall = turn.Source.IsCall;
            EntityTelemetry.End(span, turn, reply, thrown, elapsed);
        }
    }

    private void Invoke(long? now)
    {
        var since = now ?? turn.Shard.Time.GetTimestamp();
        Volatile.Write(ref runningSince, since + 1);
        turn.Thread.TryEnter();
        run = InvokeAsync();
        turn.Thread.Exit();
        if (turn.IsReadOnly && turn.Shard.Time.GetElapsedTime(since) > slow != Method.IsSlow)
            Method.IsSlow = !Method.IsSlow;
        if (Interlocked.CompareExchange(ref runningSince, 0, since + 1) != Abandoned)
            resume?.Invoke();
    }

    private async ValueTask InvokeAsync()
    {
        CallIsolation.Enter();
        Recorded?.Enter();
        turn.Thread.Outer = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(turn.Thread);
        if (span is not null)
            Activity.Current = span;
        try
        {
            var entity = objects.Prepare();
            turn.Enter(entity);
            hasEnteredMethod = true;
            filtered = FilteredCall.IsNeeded(turn) ? new(turn, entity) : null;
            await (filtered is null ? Method.Invoke(entity, turn) : new(filtered.RunAsync())).ConfigureAwait(true);
            if (turn.Collections is { } collections)
                await collections.CompleteAsync().ConfigureAwait(true);
        }
        finally
        {
            if (objects.NeedsRelease)
                await objects.ReleaseAsync().ConfigureAwait(true);
            // No other piece runs now. A branch that the method has not awaited cannot reach the state afterwards.
            turn.LeaveObject();
            await turn.SendRemainingCallsAsync().ConfigureAwait(false);
        }
    }

    private async Task AwaitAsync()
    {
        var task = run.AsTask();
        var time = turn.Shard.Time;
        var left = turn.Context.Options.TurnTimeout - time.GetElapsedTime(start);
        await task.WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        turn.HasTimedOut = !task.IsCompleted;
        if (turn.HasTimedOut)
            throw new TimeoutException();
        await task.ConfigureAwait(false);
    }

    private EntityReply Succeed()
    {
        turn.Leave();
        if (turn.Stopped is { } stopped)
            throw stopped;
        turn.Calls?.ThrowIfIncomplete();
        objects.Complete();
        return turn.Result is { } result ? new() { Result = result } : new();
    }

    private EntityReply Fail(Exception thrown)
    {
        turn.Leave();
        objects.Discard();
        if (turn.IsCalledOff)
        {
            turn.Calls?.ForgetIfHarmless();
            throw new OperationCanceledException("The turn was called off.", thrown, turn.Caller.Token);
        }

        if (turn.HasTimedOut || turn.WasCancelled)
            turn.Calls?.StopIfStalled();
        var stopped = turn.Stopped ?? turn.Calls?.Stopped ?? turn.Collections?.Stopped as ShardStoreException;
        var failure = stopped ?? thrown;
        // Divvy's own reads and writes are no fault of the method.
        var isOwn = !hasEnteredMethod || stopped is not null;
        if (isOwn && failure is ShardStoreException store && !EntityReply.Of(store).IsFault)
            ExceptionDispatchInfo.Throw(store);
        var reply = ReplyOf(turn, failure);
        reply.IsReplayed = turn.Calls?.NoteFailure(failure) == true
            || failure is EntityException { Reply: { IsReplayed: true, Outcome: Outcome.MethodFailed } };
        if (reply.Outcome == Outcome.MethodFailed)
            Method.Failures.Classify(failure, reply, turn.Context.Serializer, turn.Context.MaxExceptionBytes);
        // A final exception says that the work is over, which would hide what an earlier run has changed.
        if (reply.IsFinal && turn.Calls?.FindMissingCall() is { } missing)
            reply = new(EntityReply.Unknown($"{missing} This run has thrown {reply.Cause}")) { IsFinal = true };
        if (filtered?.IsDenial(failure) == true)
            reply.Outcome = Outcome.Forbidden;
        // A declared exception is an expected outcome.
        if (reply.Declared is null)
            EntityTelemetry.LogFailed(turn.Context.Log, failure, turn, reply.Cause);
        return reply;
    }

    private static EntityReply ReplyOf(EntityTurn turn, Exception failure)
    {
        var hasLeftItsPath = failure == turn.Calls?.Stopped && failure is EntityException { Reply.MayHaveRun: true };
        if ((turn.HasTimedOut && !hasLeftItsPath) || (failure is OperationCanceledException && turn.WasCancelled))
            return EntityReply.Failed(Outcome.TimedOut, TimedOut(turn));
        if (failure is ShardStoreException { Failure: ShardStoreFailure.Unreadable or ShardStoreFailure.TooLarge } own)
            return EntityReply.Of(own);
        if (failure is TooWideException)
            return EntityReply.Failed(Outcome.Unreadable, failure.SafeMessage());
        // The failure of a call that the method has made keeps its kind, if it is not a temporary one.
        var inner = (failure as EntityException)?.Reply;
        var reply = EntityReply.Failed(
            inner?.IsFault == true ? inner.Outcome : Outcome.MethodFailed,
            inner?.Outcome == Outcome.MethodFailed ? inner.Error : failure.SafeMessage());
        reply.ErrorType = inner?.IsFault == true ? inner.ErrorType : failure.GetType().ToString();
        return reply;
    }

    private static string TimedOut(EntityTurn turn) =>
        $"The method did not return within {turn.Context.Options.TurnTimeout.TotalSeconds} s, which is"
            + " Divvy:Entities:TurnTimeout.";
}
