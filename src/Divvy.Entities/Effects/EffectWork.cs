using Divvy.Client.Containment;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Runs the stored effects of one shard, and stores what follows each attempt (E16 in
/// docs/design/entities.md). It is neither a turn nor a call, so it holds up no entity and no move. Thread-safe.
/// </summary>
internal sealed class EffectWork(
    EntityContext context, OpenShard shard, IReadOnlyDictionary<string, EffectLimiter> limiters)
{
    private static readonly TimeSpan storePause = TimeSpan.FromSeconds(1);

    /// <summary>The oldest entry of a lane that is stored; null: the lane is empty.</summary>
    /// <exception cref="ShardStoreException">The store has failed, or the shard has left.</exception>
    public ValueTask<(StateKey Key, StoredValue Value)?> FindFirstAsync(StateKey lane) =>
        shard.UseAsync(lane.Key, lane, FindFirst, default);

    /// <summary>Makes one attempt when the class has a free place. False: it could not start, and is still due.
    /// </summary>
    /// <exception cref="ShardStoreException">The store has failed, or the shard has left.</exception>
    public async Task<bool> RunAsync(Address entity, StateKey key, Message effect, long dueMs)
    {
        var attempt = new EffectAttempt(context, entity, effect);
        var reply = effect.Effect.IsCancelled
            ? null
            : await AttemptAsync(attempt, key, effect, DueTimes.RankOf(dueMs, context.NowMs)).ConfigureAwait(false);
        if (reply is null && !effect.Effect.IsCancelled)
            return false;
        // A declared exception speaks only for its own attempt, and a former owner may have begun another.
        reply?.MayHaveRun =
            reply.Declared is null || effect.Attempts > 0 || effect.Effect.Owner != context.OwnershipOf(shard);
        await StoreAsync(entity, key, new(effect.Attempts, reply, attempt.Failures)).ConfigureAwait(false);
        return true;
    }

    private static (StateKey, StoredValue)? FindFirst(OpenShard shard, StateKey lane)
    {
        using var view = shard.View();
        foreach (var first in view.From(lane, lane.Name))
            return first;
        return null;
    }

    /// <summary>Null: the effect was changed or paused while it waited for a place, or the shard is leaving.</summary>
    private async Task<EntityReply?> AttemptAsync(EffectAttempt attempt, StateKey key, Message effect, long dueMs)
    {
        // Not disposed: it has no timer, and its callbacks may still be running.
        var stop = new CancellationTokenSource();

        // Only a cancellation, an operator or the end of the shard changes the value now.
        Action wake = () => _ = stop.CancelSafelyAsync();
        var limiter = limiters.GetValueOrDefault(EffectNames.Split(effect.Invocation).Class);
        using var lost = shard.Shard.OwnershipEnded.Register(wake);
        shard.Watch(key, wake);
        var hasPlace = false;
        try
        {
            hasPlace = limiter is not null && await limiter.EnterAsync(dueMs, stop.Token).ConfigureAwait(false);
            if (context.Guard.Concerns(shard.Shard.Shard, key.Key) && !stop.IsCancellationRequested)
            {
                attempt.Recorded = await context.Guard.BeginAsync(shard.Shard.Shard, attempt.Work, default)
                    .ConfigureAwait(false);
            }

            var mayStart = await IsStoredAsync(key, effect).ConfigureAwait(false)
                && !stop.IsCancellationRequested && !context.Options.IsPaused && !shard.IsPaused
                && context.HasSession();
            return mayStart ? await attempt.RunAsync(stop.Token, shard.Closed).ConfigureAwait(false) : null;
        }
        catch (QuarantineException quarantine)
        {
            return EntityReply.Of(quarantine);
        }
        finally
        {
            attempt.Recorded?.Dispose();
            shard.Unwatch(key, wake);
            if (hasPlace)
                limiter!.Leave();
        }
    }

    private async Task<bool> IsStoredAsync(StateKey key, Message effect)
    {
        var stored = await shard.UseAsync(key.Key, key, static (open, key) => open.Read(key), default)
            .ConfigureAwait(false);
        return stored is not null && effect.Equals(Message.Parser.ParseFrom(stored.Memory.Span));
    }

    /// <summary>While the store fails, the outcome waits here. Otherwise the effect would run again every second.
    /// </summary>
    private async Task StoreAsync(Address entity, StateKey key, Ending ending)
    {
        while (true)
        {
            try
            {
                var next = await shard
                    .TransactAsync(key.Key, transaction => Apply(transaction, entity, key, ending), default)
                    .ConfigureAwait(false);
                if (next.Step == WorkStep.Park)
                    EntityTelemetry.Parks(context, entity, Parked.IdOf(next.Message.Effect.Id), next.Message);
                return;
            }
            catch (ShardStoreException failure) when (shard.IsOpen && failure.Failure != ShardStoreFailure.TooLarge)
            {
                await Task.Delay(storePause, context.Transport.Time).ConfigureAwait(false);
            }
        }
    }

    private WorkTransition Apply(ShardTransaction transaction, Address entity, StateKey key, Ending ending)
    {
        var effect = transaction.Find(key) is { } stored ? Message.Parser.ParseFrom(stored.Memory.Span) : null;

        // An operator has deleted it, or a write whose outcome was unknown has succeeded.
        if (effect?.Effect is null || effect.Attempts != ending.EarlierAttempts)
            return default;
        var next = WorkTransition.After(WorkState.OfEffect(effect), effect, ending.Reply, ending.Policy, context);
        switch (next.Step)
        {
            case WorkStep.Retry:
                transaction.Store(key, StoredValue.Due(next.Message.ToByteArray(), context.NowMs + next.DelayMs));
                break;
            case WorkStep.HandleResult or WorkStep.HandleFailure:
                if (!context.Transport.OlderInstances.MayLackCauses)
                    next.Message.Cause = Causes.Of($"{effect.Effect.Id}/{next.Message.Invocation.Method}");
                transaction.Store(key, StoredValue.Due(next.Message.ToByteArray()));
                break;
            case WorkStep.Park:
                transaction.Remove(key);
                Park(transaction, entity, next.Message);
                break;
            default:
                transaction.Remove(key);
                IdleMark.NoteOutcome(context, transaction, entity, effect);
                break;
        }

        return next;
    }

    private void Park(ShardTransaction transaction, Address entity, Message failed)
    {
        var parked = Parked.OfEffect(failed, context.NowMs);
        var name = ValueNames.Of(entity.Type, ValueKind.Parked, Parked.IdOf(parked.Id));
        transaction.Store(new(entity.Key, name), new(parked.ToByteArray(), 0));
    }

    /// <summary>How an attempt has ended. Without a reply, the effect was cancelled before it.</summary>
    private readonly record struct Ending(int EarlierAttempts, EntityReply? Reply, FailurePolicy Policy);
}
