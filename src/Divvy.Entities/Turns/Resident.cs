using Divvy.Client.Shapes;
using Divvy.Client.Storage;
using Microsoft.Extensions.Logging;

namespace Divvy.Entities;

/// <summary>An entity's state in memory, with the stored state that it reflects.</summary>
internal sealed class Resident
{
    /// <summary>About what an idle entity needs besides its state.</summary>
    private const int Overhead = 500;

    /// <param name="turn">The turn that needs it.</param>
    /// <param name="holder">The object that gets the state; null: the class has none.</param>
    /// <param name="stored">The stored state.</param>
    /// <exception cref="ShardStoreException">The state is unreadable.</exception>
    public Resident(EntityTurn turn, Entity? holder, StoredValue? stored)
    {
        Holder = holder;
        Codec = turn.Context.Store.Codec;
        Stored = stored?.Bytes;
        if (holder is null)
            return;
        var context = turn.Context;
        var type = turn.Hosted!;
        var key = new StateKey(turn.Key, turn.Type);
        if (type.Initial is not { } initial || initial.Codec != Codec)
            type.Initial = initial = Sample(context, holder, key);

        holder.Load(key, stored, context.Store);
        Loaded = NewStates.Save(context, holder);
        Unchanged = stored is null ? initial.Bytes : Loaded;
        if (stored is null && Loaded != NewStates.Incomplete && (initial.Varies || !AreEqual(Loaded, initial.Bytes)))
        {
            initial.Varies = true;
            Unchanged = null;
            Loaded = StateDraft.Adopt(turn, holder, Loaded!);
            IsDraft = true;
        }
        else if (AreEqual(Loaded, Stored))
        {
            Unchanged = Loaded = Stored;
        }
    }

    /// <summary>The entity's object, or one that only holds the state if each turn has an object of its own.</summary>
    public Entity? Holder { get; }

    /// <summary>What has serialized its state. Another record of shapes can give the same state other bytes.</summary>
    public ShapeCodec Codec { get; }

    /// <summary>The state in the store; null: there is none.</summary>
    public byte[]? Stored { get; private set; }

    /// <summary>The object's state between turns, serialized.</summary>
    public byte[]? Loaded { get; private set; }

    /// <summary>A state that needs no write. It differs from <see cref="Stored"/> after a migration, so that a turn
    /// that changes nothing leaves another version's state alone.</summary>
    public byte[]? Unchanged { get; private set; }

    /// <summary>Its state is a <see cref="StateDraft"/>, which each turn must look up again.</summary>
    public bool IsDraft { get; private set; }

    /// <summary>An object takes more memory than its serialized state.</summary>
    public int Size => Overhead + (3 * (Loaded?.Length ?? 0));

    public bool IsDisposable => Holder is IDisposable or IAsyncDisposable;

    public static bool AreEqual(byte[]? one, byte[]? other) =>
        one == other || (one is not null && other is not null && one.AsSpan().SequenceEqual(other));

    /// <summary>Disposes an entity's object or a scope, and logs a failure.</summary>
    public static async ValueTask DisposeAsync(object? target, ILogger log)
    {
        try
        {
            if (target is IAsyncDisposable asynchronous)
                await asynchronous.DisposeAsync().ConfigureAwait(false);
            else
                (target as IDisposable)?.Dispose();
        }
        catch (Exception failure)
        {
            EntityLog.DisposeFailed(log, failure);
        }
    }

    /// <summary>The application's code runs on no thread that holds a lock or reads calls.</summary>
    public void DisposeLater(ILogger log)
    {
        if (IsDisposable)
            ThreadPool.UnsafeQueueUserWorkItem(entity => _ = DisposeAsync(entity, log).AsTask(), Holder, false);
    }

    public void Written(byte[]? stored, byte[] state)
    {
        Stored = stored;
        Loaded = state;
        Unchanged = state;
        IsDraft = false;
    }

    /// <summary>A default that is chosen from a few values shows only in several samples.</summary>
    private HostedType.NewState Sample(EntityContext context, Entity holder, StateKey key)
    {
        const int Samples = 32;
        holder.Load(key, null, context.Store);
        var initial = new HostedType.NewState(Codec, NewStates.Save(context, holder));
        for (var taken = 1; taken < Samples && !initial.Varies && initial.Bytes != NewStates.Incomplete; taken++)
        {
            holder.Load(key, null, context.Store);
            initial.Varies = !AreEqual(NewStates.Save(context, holder), initial.Bytes);
        }

        return initial;
    }
}
