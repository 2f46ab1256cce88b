using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>An effect that the current turn has started. Name the methods of the entity that get its outcome. Exactly
/// one of them runs, once, in a later turn.</summary>
/// <typeparam name="TResult">The effect's result, or <see cref="ValueTuple"/> if it has none.</typeparam>
public sealed class PendingEffect<TResult>
{
    private readonly EntityTurn turn;
    private readonly Message message;

    internal PendingEffect(EntityTurn turn, Message message)
    {
        this.turn = turn;
        this.message = message;
    }

    /// <summary>The effect's <see cref="Effect.Id"/>. Keep it in the state to cancel the effect later.</summary>
    public Guid Id => Guid.Parse(message.Effect.Id);

    /// <summary>Sets the methods that get the result and the final failure.</summary>
    /// <param name="onResult">A public method. It can take the result, if there is one, and after that the first
    /// arguments of the effect.</param>
    /// <param name="onFailure">As for <see cref="OnFailure"/>. Default: a final failure is parked.</param>
    public PendingEffect<TResult> Then(Delegate onResult, Delegate? onFailure = null)
    {
        RejectBaseOfResult(onResult);
        message.Effect.OnResult = Replace(message.Effect.OnResult, onResult);
        message.Effect.OnResult.TakesResult = typeof(TResult) != typeof(ValueTuple);
        return onFailure is null ? this : OnFailure(onFailure);
    }

    /// <summary>Sets the method that gets the final failure, which is otherwise parked.</summary>
    /// <param name="handler">A public method. It can take a <see cref="FinalFailure"/>, and after that the first
    /// arguments of the effect.</param>
    public PendingEffect<TResult> OnFailure(Delegate handler)
    {
        message.OnFailure = Replace(message.OnFailure, handler);
        return this;
    }

    /// <summary>The result is stored as its own type, and would lose that when it is read as a base class.</summary>
    private static void RejectBaseOfResult(Delegate onResult)
    {
        ArgumentNullException.ThrowIfNull(onResult);
        if (typeof(TResult) != typeof(ValueTuple)
            && onResult.Method.GetParameters() is [{ ParameterType: var taken }, ..]
            && typeof(TResult).IsSubclassOf(taken))
        {
            throw new ArgumentException(
                $"The handler {onResult.Method.Name} takes {taken.Name}, but gets {typeof(TResult).Name}.",
                nameof(onResult));
        }
    }

    private Handler Replace(Handler? former, Delegate handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        if (!turn.IsRunning)
            throw new InvalidOperationException("The turn that started the effect has ended.");
        return former is null
            ? turn.HandlerOf(handler)
            : throw new InvalidOperationException($"{former.Method} already handles this outcome of the effect.");
    }
}
