using Divvy.Entities.Protocol;
using Divvy.Records;

namespace Divvy.Entities.Effects;

/// <summary>What follows an attempt of an effect (E16 and E17 in docs/design/entities.md).</summary>
/// <param name="Next">What is stored in the effect's place: the effect again, or the message for its handler. Null:
/// nothing.</param>
/// <param name="DueMs">When that runs; 0: at once.</param>
/// <param name="Parked">The effect, if it is kept for an operator.</param>
internal readonly record struct EffectStep(Message? Next = null, long DueMs = 0, Message? Parked = null)
{
    private static readonly EntityReply cancellation =
        EntityReply.Failed(Outcome.MethodFailed, "The entity has cancelled the effect.");

    /// <param name="effect">The effect as it is stored now.</param>
    /// <param name="reply">The outcome of its attempt; null: it was cancelled before one.</param>
    /// <param name="policy">The policy of its method.</param>
    /// <param name="context">The namespace.</param>
    public static EffectStep After(Message effect, EntityReply? reply, FailurePolicy policy, EntityContext context)
    {
        if (reply?.IsDone == true)
            return AfterSuccess(effect, reply, context);
        var failed = reply is null ? effect : FailedAttempts.Add(effect, reply, context.NowMs);

        // It has succeeded, and only its result is lost. A failure handler would undo it.
        if (reply?.Outcome == Outcome.TooLarge)
            return new(Parked: failed);
        if (reply is null || effect.Effect.IsCancelled)
            return effect.OnFailure is null ? default : ToHandler(failed, cancellation, context);
        // It may have been parked after a success, so only a declared exception says that it has failed.
        if (effect.Effect.IsLastAttempt && reply.Declared is null)
            return new(Parked: failed);
        if (policy.DelayMs(effect, reply, context) is { } delayMs)
            return new(failed, context.NowMs + delayMs);

        // A version that cannot run the effect is a mistake of the deployment, and not an outcome.
        return effect.OnFailure is null || reply.IsOfVersion ? new(Parked: failed) : ToHandler(failed, reply, context);
    }

    private static EffectStep AfterSuccess(Message effect, EntityReply reply, EntityContext context)
    {
        var next = effect.Effect.OnResult?.ToMessage(reply.HasResult ? reply.Result : null, effect);
        if (next is null || context.CanStore(next))
            return new(next);
        var error = $"The effect has succeeded, but its result has {reply.Result.Length} bytes. MaxValueBytes and"
            + $" MaxMessageBytes allow {context.MaxPayloadBytes} for the arguments of its handler.";
        return new(Parked: FailedAttempts.Add(effect, EntityReply.Failed(Outcome.TooLarge, error), context.NowMs));
    }

    private static EffectStep ToHandler(Message failed, EntityReply reply, EntityContext context)
    {
        var next = failed.OnFailure.ToMessage(FinalFailure.Of(failed, reply).ToBytes(), failed);
        return context.CanStore(next) ? new(next) : new(Parked: failed);
    }
}
