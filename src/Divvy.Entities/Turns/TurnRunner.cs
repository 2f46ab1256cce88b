using System.Runtime.CompilerServices;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.Rpc;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>Runs the turns of one shard's entities, by the rules in docs/design/entities.md. Thread-safe.</summary>
/// <remarks><para>A turn starts from the entity's values as they will be after the writes in flight, and ends with one
/// transaction (E2). The next turn starts at once, so many turns of a key share a commit. In return a reply is only
/// provisional until the batch that it depends on is stored (E3).</para>
/// <para>A batch that fails takes all later ones with it. A turn that was running then finds that its dependency has
/// failed, and is retried. An object is used only while its state is the store's, so the same check covers a failed
/// write, an eviction from the cache and an operator's repair (E4).</para></remarks>
internal sealed class TurnRunner(EntityContext context, OpenShard shard)
{
    /// <summary>An entity then waits for its writes, so that it cannot fill the shard's queue of batches.</summary>
    private const int MaxPendingBytes = 1 << 20;

    /// <summary>The reply of a read that has found an interrupted turn.</summary>
    private static readonly EntityReply mustWait = new();

    /// <summary>What has to be finished before a turn can begin.</summary>
    private enum Obstacle
    {
        None,
        Deletion,
        InterruptedTurn,
    }

    public Activations Activations { get; } = new(context, shard);

    private Resumption Resumption => field ??= new(context, shard, this);

    public EntityTurn NewTurn(string type, string key, ITurnSource source, TurnCaller caller) =>
        new(context, shard, type, key, source, caller);

    /// <summary>Runs a turn, and waits until its reply is durable.</summary>
    /// <exception cref="ShardStoreException">The turn was not run, or its outcome is unknown.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<EntityReply> RunAsync(EntityTurn turn, CancellationToken cancellationToken)
    {
        EntityReply reply;
        while (ReferenceEquals(reply = await StartAsync(turn, null, cancellationToken).ConfigureAwait(false), mustWait))
            await Resumption.RunForReadAsync(turn, cancellationToken).ConfigureAwait(false);
        try
        {
            if (turn.Dependency is { } batch)
                await shard.ConfirmAsync(batch, turn.Key, cancellationToken).ConfigureAwait(false);
            return reply;
        }
        catch (ShardStoreException full)
            when (full.Failure == ShardStoreFailure.Full && turn is { IsReadOnly: true, HasDraft: false })
        {
            // The read needs no space. It may have seen a write that was rejected, so it runs again.
            return EntityReply.Failed(Outcome.Retry, full.Message);
        }
    }

    /// <summary>Runs a turn. Its reply counts only once <see cref="EntityTurn.Dependency"/> is stored.</summary>
    /// <param name="turn">The turn.</param>
    /// <param name="place">The running turn in whose place it runs; null: it waits in the queue.</param>
    /// <param name="cancellationToken">Stops its waits.</param>
    /// <exception cref="ShardStoreException">The turn has changed nothing.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<EntityReply> StartAsync(
        EntityTurn turn, (Ticket Ticket, Activation Activation)? place, CancellationToken cancellationToken)
    {
        if (context.StepInterceptor is { } test && !turn.Source.IsCall && place is null)
            await test.BeforeWorkAsync().ConfigureAwait(false);
        var ticket = place?.Ticket ?? new Ticket(turn);
        var activation = place?.Activation ?? Activations.Enter(ticket);
        KeyLoader.Hold? hold = null;
        try
        {
            var prepared = turn.Source.PrepareAsync(turn);
            var hasWaited = false;
            if (place is null && ticket.Started is { } started)
            {
                hasWaited = true;
                await started.Task.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
                if (Activations.Decline(activation, ticket) is { } declined)
                    return declined;
            }

            if ((hold = shard.Loader?.Take([turn.Key])) is { Loaded: { IsCompletedSuccessfully: false } loaded })
            {
                await loaded.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
                hasWaited = true;
            }

            if (prepared is not null)
                await prepared.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            if (!turn.IsReadOnly && activation is { PendingBytes: > MaxPendingBytes, Pending: { } backlog })
                await WaitForBacklogAsync(activation, backlog, cancellationToken).ConfigureAwait(false);

            StoredValue? stored;
            EntityReply? known;
            while (Begin(turn, activation, out stored, out known) is not Obstacle.None and var obstacle)
            {
                if (obstacle == Obstacle.InterruptedTurn && turn.IsReadOnly)
                    return mustWait;
                await RemoveAsync(obstacle, ticket, activation, cancellationToken).ConfigureAwait(false);
            }

            if (known is not null)
                return Commit(turn, activation, stored, known);
            var reply = MethodRun.Reject(turn);
            if (reply is null && context.Guard.Concerns(shard.Shard.Shard, turn.Key))
            {
                reply = await GuardedTurn.RunAsync(turn, ticket, activation, stored, cancellationToken)
                    .ConfigureAwait(false);
            }

            if (reply is null)
            {
                ticket.Run = new(turn, activation, stored, hasOwnThread: hasWaited);
                await ticket.Run;
                reply = await ticket.Run.EndAsync().ConfigureAwait(false);
            }

            return turn.IsReadOnly ? Commit(turn, activation, stored, reply) : Finish(turn, activation, stored, reply);
        }
        finally
        {
            turn.CloseCollections();
            turn.Source.Release();
            if (place is null)
                Activations.Leave(activation, ticket);
            if (hold is { } held)
                shard.Loader!.Release(held);
        }
    }

    private static bool HasFailed(WriteBatch? batch) => batch?.Outcome.Task is { IsCompleted: true, Result: not null };

    /// <summary>Stored work waits for room without using up an attempt. A call that is half done cannot wait.</summary>
    private static bool EndsTurn(ShardStoreException rejection, EntityTurn turn) =>
        rejection.Failure == ShardStoreFailure.TooLarge
        || (rejection.Failure == ShardStoreFailure.Overloaded && turn is { Source.IsCall: true, HasBegunMark: true });

    private static void Retire(Activation activation)
    {
        lock (activation)
            activation.Retire();
    }

    private Task RemoveAsync(Obstacle obstacle, Ticket ticket, Activation activation, CancellationToken cancellation)
    {
        var entity = new Address { Type = ticket.Turn.Type, Key = ticket.Turn.Key };
        return obstacle == Obstacle.Deletion
            ? Erasure.StepAsync(context, shard, entity, cancellation)
            : Resumption.RunAsync(ticket, activation, cancellation);
    }

    private async Task WaitForBacklogAsync(
        Activation activation, WriteBatch backlog, CancellationToken cancellationToken)
    {
        activation.PendingBytes = 0;
        try
        {
            await shard.ConfirmAsync(backlog, activation.Id.Key, cancellationToken).ConfigureAwait(false);
        }
        catch (ShardStoreException rejection) when (rejection.Failure != ShardStoreFailure.OutcomeUnknown)
        {
            // That is the failure of earlier turns. This one starts from the stored state, and may free space.
        }
    }

    /// <summary>Begins a turn, unless something is in its way.</summary>
    /// <param name="turn">The turn.</param>
    /// <param name="activation">Its entity.</param>
    /// <param name="stored">The state that it starts from.</param>
    /// <param name="known">Its reply, if no method needs to run.</param>
    private Obstacle Begin(EntityTurn turn, Activation activation, out StoredValue? stored, out EntityReply? known)
    {
        using var view = shard.View();
        stored = view.Ahead(new(turn.Key, turn.Type));
        known = null;

        // A deletion retires the object, so the turns of a current one need not look.
        var isNew = activation.Resident is null || HasFailed(activation.Pending);
        if (isNew && view.Ahead(Erasure.KeyOf(turn.Type, turn.Key)) is not null)
            return Obstacle.Deletion;
        // So does a turn that ends without its commit.
        if ((isNew || activation.MayHaveBegunMark || activation.SeenOperatorWrites != shard.OperatorWrites)
            && !turn.IsResumed)
        {
            activation.SeenOperatorWrites = shard.OperatorWrites;
            activation.MayHaveBegunMark = view.Ahead(BegunMark.KeyOf(turn)) is not null;
            if (activation.MayHaveBegunMark && !turn.IgnoresBegunMark)
                return Obstacle.InterruptedTurn;
        }

        turn.HasForeignIdleMark = isNew && IdleMark.IsForeign(turn, view);
        known = turn.Source.Begin(turn, view);
        if (known is null)
        {
            if (!turn.IsReadOnly)
                shard.RejectIfWritesArePaused();
            turn.Resume(view);
        }

        if (turn.IsOfFormerIncarnation)
        {
            stored = null;
            Retire(activation);
        }

        lock (activation)
        {
            if (HasFailed(activation.Pending) || !Resident.AreEqual(activation.Resident?.Stored, stored?.Bytes))
                activation.Retire();
            else if (activation.Resident is { Stored: null } unstored && unstored.Codec != turn.Context.Store.Codec)
                activation.Retire();
            // Otherwise all that the turn can see was written by the turns before it.
            if (activation.Resident is null || known is not null)
                activation.Pending = view.Newest;
            else if (activation.Pending?.Outcome.Task.IsCompleted == true)
                activation.Pending = null;
            turn.Dependency = activation.Pending;
        }

        return Obstacle.None;
    }

    private EntityReply Finish(EntityTurn turn, Activation activation, StoredValue? stored, EntityReply reply)
    {
        if (turn.IsOfFormerIncarnation)
        {
            Retire(activation);
            reply = LateOutcome.Confine(turn, reply);
        }

        try
        {
            if (reply.IsDone)
            {
                reply.IsUnchanged = turn.Source is CallSource call && call.HasChangedNothing(turn);
                turn.Calls?.Close(hasSucceeded: true);
                turn.Source.End(turn, reply);
                return Commit(turn, activation, stored, reply);
            }
        }
        catch (Exception failure)
        {
            Retire(activation);
            if (failure is not ShardStoreException rejection || !EndsTurn(rejection, turn))
                throw;
            reply = EntityReply.Of(rejection);
            EntityTelemetry.Rejects(turn, reply);
        }

        turn.DiscardChanges();
        turn.Calls?.Close(hasSucceeded: false);
        reply.MayHaveRun |= turn.Calls?.HasEffects == true;
        turn.Source.End(turn, reply);
        return Commit(turn, activation, stored, reply);
    }

    private EntityReply Commit(EntityTurn turn, Activation activation, StoredValue? stored, EntityReply reply)
    {
        if ((turn.HasBegunMark ? turn.Changes : turn.Staged) is not { } changes)
        {
            IdleMark.Touch(turn);
            return reply;
        }

        if (changes.EndsTimers)
            new EndedTimers(turn, changes).Settle();
        if (changes.DeletesEntity)
            Retire(activation);
        if (changes.HasMessages)
            PrepareMessages(turn, changes, hasFailed: !reply.IsDone);
        if (changes.HasEffects)
            RejectIfFull(turn, ValueKind.Effect, "unfinished effects");
        // An effect that fails is always parked, so the limit applies here. A retry makes room for it.
        if ((changes.HasEffects && turn.Source is not RetrySource) || changes.HasParked)
            RejectIfFull(turn, ValueKind.Parked, "parked items");
        turn.Dependency = activation.Pending = shard.Write(turn.Key, transaction =>
        {
            transaction.IsOfOperator = turn.IsOfOperator;
            turn.Source.ThrowIfDropped(turn, transaction);
            BegunMark.ThrowIfRemoved(turn, transaction);
            if (turn.IsOvertakenByImport)
                throw new ShardStoreException(ShardStoreFailure.Unavailable, "An operator has imported values.");
            var current = turn.IsOfFormerIncarnation ? null : transaction.Find(new(turn.Key, turn.Type));
            if (HasFailed(turn.Dependency) || !Resident.AreEqual(current?.Bytes, stored?.Bytes))
            {
                throw new ShardStoreException(
                    ShardStoreFailure.Unavailable, "An earlier write failed, or an operator changed the state.");
            }

            if (turn.HasBegunMark)
                BegunMark.Remove(turn, transaction);
            activation.PendingBytes += changes.WriteTo(transaction, turn.Source);
            if (!changes.DeletesEntity)
                IdleMark.Keep(turn, transaction);
            turn.Context.StepInterceptor?.NoteTurn(turn, !reply.IsDone, transaction.Changes);
        });
        return reply;
    }

    /// <summary>Messages that queue behind bundles have the limit of those.</summary>
    private void PrepareMessages(EntityTurn turn, TurnChanges changes, bool hasFailed)
    {
        bool hasBundles;
        using (var view = shard.View())
            hasBundles = view.Ahead(turn.KeyOf(ValueKind.Bundle)) is not null;
        // A message that fails on a full outbox leaves its lane only once the call of its handler is in that outbox.
        // So that call has room above all that methods can send, or a cycle of full outboxes would never move again.
        var isHandOver = hasFailed && turn.Source.IsMessage;
        var reserve = isHandOver ? (long)context.Options.MaxOutbox + ValueMethods.MaxChanges : 0;
        if (!hasBundles)
            RejectIfFull(turn, ValueKind.Outbox, "undelivered messages", reserve);
        changes.BundleIfNeeded(hasBundles);
    }

    private void RejectIfFull(EntityTurn turn, ValueKind kind, string entries, long reserve = 0)
    {
        // Two full outboxes would wait for each other. So a message has more room, and beyond that it fails.
        var outbox = turn.KeyOf(kind);
        var isMessage = turn.Source.IsMessage;
        var (limit, option) = kind == ValueKind.Parked
            ? (context.Options.MaxParked, nameof(EntityOptions.MaxParked))
            : (context.Options.MaxOutbox, nameof(EntityOptions.MaxOutbox));
        var most = (int)Math.Min(int.MaxValue, ((isMessage ? 2L : 1) * limit) + reserve);
        using var view = shard.View();
        if (view.From(outbox, outbox.Name).Skip(most - 1).Any())
        {
            throw new ShardStoreException(
                isMessage ? ShardStoreFailure.TooLarge : ShardStoreFailure.Overloaded,
                $"The entity has {most} {entries}; see Divvy:Entities:{option}.");
        }
    }
}
