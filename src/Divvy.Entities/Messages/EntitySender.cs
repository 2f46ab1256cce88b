using Divvy.Client.Calls;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>Has the methods of <typeparamref name="T"/>, without results. Call one to choose what a message or timer
/// runs.</summary>
public sealed class EntitySender<T>
    where T : class, IEntityContract
{
    private readonly Action<Message> add;
    private readonly Handler? onFailure;

    /// <summary>The sender on which <see cref="OnFailure"/> has created this one.</summary>
    private readonly EntitySender<T>? plain;

    /// <summary>The result of its <see cref="OnFailure"/> has not been used.</summary>
    private bool isReplaced;

    internal EntitySender(
        IShardCallSerializer serializer, Action<Message> add, Handler? onFailure = null, EntitySender<T>? plain = null)
    {
        this.plain = plain;
        Serializer = serializer;
        this.add = add;
        this.onFailure = onFailure;
    }

    internal IShardCallSerializer Serializer { get; }

    /// <summary>Has a method of the sending entity handle the final failure, which is otherwise parked:
    /// <c>Send&lt;Account&gt;(to).OnFailure(Refund).Deposit(amount)</c>.</summary>
    /// <param name="handler">A public method. It can take a <see cref="FinalFailure"/>, and after that the first
    /// arguments of the method that has failed.</param>
    /// <exception cref="InvalidOperationException">It is not called in a turn.</exception>
    public EntitySender<T> OnFailure(Delegate handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        var turn = EntityTurn.Current ?? throw new InvalidOperationException("Only an entity can handle a failure.");
        var handled = new EntitySender<T>(Serializer, add, turn.HandlerOf(handler), this);
        isReplaced = true;
        return handled;
    }

    /// <summary>What a function calls on a sender.</summary>
    /// <exception cref="InvalidOperationException">It does not call exactly one method.</exception>
    internal static Invocation Capture(IShardCallSerializer serializer, Action<EntitySender<T>> choose) =>
        CaptureMessage(serializer, choose).Invocation;

    /// <inheritdoc cref="Capture"/>
    internal static Message CaptureMessage(IShardCallSerializer serializer, Action<EntitySender<T>> choose)
    {
        List<Message> chosen = new(capacity: 1);
        choose(new(serializer, chosen.Add));
        return chosen is [var only]
            ? only
            : throw new InvalidOperationException($"The function must call exactly one method of {typeof(T).Name}.");
    }

    internal void Add(Invocation invocation)
    {
        if (isReplaced)
            throw new InvalidOperationException("Call the method on the result of OnFailure, or it has no handler.");
        plain?.isReplaced = false;
        add(new() { Invocation = invocation, OnFailure = onFailure });
    }
}
