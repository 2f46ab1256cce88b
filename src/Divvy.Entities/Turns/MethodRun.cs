using System.Runtime.CompilerServices;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;

namespace Divvy.Entities.Turns;

/// <summary>The application's part of a turn: creates the object, runs the method, and notes what it has done to the
/// state. After a failure the object is discarded, so that nothing of the turn stays in memory (E2).</summary>
internal static class MethodRun
{
    private static readonly TimeSpan slow = TimeSpan.FromMilliseconds(1);

    /// <exception cref="ShardStoreException">The turn was abandoned.</exception>
    /// <exception cref="OperationCanceledException">Its caller has given up.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public static async ValueTask<EntityReply> RunAsync(
        Ticket ticket, Activation activation, StoredValue? stored, CancellationToken cancellationToken)
    {
        var (turn, context, time) = (ticket.Turn, ticket.Turn.Context, ticket.Turn.Shard.Time);
        var type = context.Types.GetValueOrDefault(turn.Type);
        if ((ticket.Method = type?.Type.Methods.GetValueOrDefault(turn.Source.Invocation.Method)) is not { } method)
            return Unknown(turn, type);
        var (start, span) = (time.GetTimestamp(), EntityTelemetry.Start(turn));
        var (reply, isAbandoned) = (default(EntityReply), false);
        try
        {
            ValueTask run;
            // On another thread, even a method that blocks can time out. A quick read saves that step.
            if (!turn.IsReadOnly || method.IsSlow)
            {
                run = new(InvokeElsewhereAsync(ticket, activation, type!, stored));
            }
            else
            {
                ticket.BeginInline(start);
                run = InvokeAsync(ticket, activation, type!, stored, start);
                isAbandoned = !ticket.EndInline();
            }

            await (run.IsCompleted ? run : new(AwaitAsync(turn, run.AsTask()))).ConfigureAwait(false);
            if (!isAbandoned)
                reply = End(turn, method, ticket.Resident!);
        }
        catch (Exception failure) when (!isAbandoned)
        {
            lock (activation)
                activation.Retire();
            cancellationToken.ThrowIfCancellationRequested();
            reply = ReplyOf(turn, failure);
            EntityTelemetry.LogFailed(context.Log, failure, turn, reply.Cause);
        }
        catch (Exception)
        {
            // Another turn has the entity.
        }
        finally
        {
            turn.Leave();
            EntityTelemetry.End(span, turn, reply?.Outcome ?? Outcome.Retry, start);
        }

        return reply ?? throw new ShardStoreException(ShardStoreFailure.Unavailable, TimedOut(turn));
    }

    private static Task InvokeElsewhereAsync(Ticket ticket, Activation activation, HostedType type, StoredValue? stored)
    {
        var time = ticket.Turn.Shard.Time;
        return Task.Run(() => InvokeAsync(ticket, activation, type, stored, time.GetTimestamp()).AsTask());
    }

    private static async ValueTask InvokeAsync(
        Ticket ticket, Activation activation, HostedType type, StoredValue? stored, long start)
    {
        var (turn, method) = (ticket.Turn, ticket.Method!);
        // Read-only turns that start together may each create one.
        if ((ticket.Resident = activation.Resident) is null)
        {
            ticket.Resident = new(turn.Context, type, new(turn.Key, turn.Type), stored);
            lock (activation)
                activation.Adopt(ticket.Resident, isCurrent: !turn.HasTimedOut);
        }

        turn.Enter(ticket.Resident.Entity);
        ValueTask run;
        try
        {
            run = method.Invoke(ticket.Resident.Entity, turn);
        }
        finally
        {
            if (turn.Shard.Time.GetElapsedTime(start) > slow != method.IsSlow)
                method.IsSlow = !method.IsSlow;
        }

        await run.ConfigureAwait(false);
    }

    private static async Task AwaitAsync(EntityTurn turn, Task run)
    {
        await run.WaitAsync(turn.Context.Options.TurnTimeout, turn.Shard.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        turn.HasTimedOut = !run.IsCompleted;
        await (turn.HasTimedOut ? throw new TimeoutException() : run).ConfigureAwait(false);
    }

    private static EntityReply End(EntityTurn turn, EntityMethod method, Resident resident)
    {
        // From here on, work that the method has left running cannot reach the state.
        turn.Leave();
        if (method.IsReadOnly)
        {
            if (method.IsDueForCheck() && resident.Entity.HasChanged(resident.Loaded, turn.Context.Store))
                throw new InvalidOperationException("The state has changed in a method that is marked [ReadOnly].");
        }
        else if (turn.Changes.IsUnfinished)
        {
            throw new InvalidOperationException("Send and Schedule must be followed by the method to run.");
        }
        else if (turn.Context.Save(resident.Entity) is { } state)
        {
            var isCleared = Resident.AreEqual(state, turn.Changes.ClearedState);
            var stored = isCleared ? null : Resident.AreEqual(state, resident.Unchanged) ? resident.Stored : state;
            if (stored != resident.Stored)
                turn.Changes.SetState(stored);
            resident.Written(stored, state);
        }

        return turn.Result is { } result ? new() { Result = result } : new();
    }

    private static EntityReply ReplyOf(EntityTurn turn, Exception failure)
    {
        if (turn.HasTimedOut || (failure is OperationCanceledException && turn.WasCancelled))
            return EntityReply.Failed(Outcome.TimedOut, TimedOut(turn));
        if (failure is ShardStoreException { Failure: ShardStoreFailure.Unreadable or ShardStoreFailure.TooLarge } own)
            return EntityReply.Of(own);
        // The failure of a call that the method has made keeps its kind, if it is not a temporary one.
        var inner = (failure as EntityException)?.Reply;
        var reply = EntityReply.Failed(
            inner?.IsFault == true ? inner.Outcome : Outcome.MethodFailed,
            inner?.Outcome == Outcome.MethodFailed ? inner.Error : failure.Message);
        reply.ErrorType = inner?.IsFault == true ? inner.ErrorType : failure.GetType().ToString();
        return reply;
    }

    private static string TimedOut(EntityTurn turn) =>
        $"The method did not return within {turn.Context.Options.TurnTimeout.TotalSeconds} s, which is"
            + " Divvy:Entities:TurnTimeout.";

    private static EntityReply Unknown(EntityTurn turn, HostedType? type)
    {
        var reply = EntityReply.Failed(
            Outcome.UnknownMethod,
            type is null
                ? $"The owner does not host the entity class {turn.Type}: it needs AddEntity, or another version."
                : $"The owner's version of {turn.Type} has no method {turn.Source.Invocation.Method}.");
        EntityTelemetry.LogFailed(turn.Context.Log, null, turn, reply.Cause);
        return reply;
    }
}
