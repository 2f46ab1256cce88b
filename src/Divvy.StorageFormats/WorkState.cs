namespace Divvy.StorageFormats;

/// <summary>All that <see cref="WorkMachine"/> needs to know about a piece of stored work.</summary>
/// <param name="Kind">What it runs.</param>
/// <param name="Phase">Where it is in its life.</param>
/// <param name="HasResultHandler">A method gets its result.</param>
/// <param name="HasFailureHandler">A method gets its final failure.</param>
/// <param name="CanPark">Its entity has room for more parked work.</param>
internal readonly record struct WorkState(
    WorkKind Kind, WorkPhase Phase, bool HasResultHandler = false, bool HasFailureHandler = false, bool CanPark = true)
{
    /// <summary>It has outlived a deletion of its entity.</summary>
    public bool IsOfFormerIncarnation { get; init; }

    /// <summary>An attempt has changed another entity, or may have.</summary>
    public bool IsHalfDone { get; init; }

    public static WorkState Of(WorkKind kind, WorkPhase phase, Message message) =>
        new(kind, phase, message.Effect?.OnResult is not null, message.OnFailure is not null);

    public static WorkState OfMessage(Message message) =>
        Of(message.IsOutcome ? WorkKind.Outcome : WorkKind.Message, WorkPhase.Active, message);

    /// <summary>Of an effect, or of the outcome that has taken its place.</summary>
    public static WorkState OfEffect(Message message) => message.Effect switch
    {
        null => Of(WorkKind.Outcome, WorkPhase.Active, message),
        { IsCancelled: true } => Of(WorkKind.Effect, WorkPhase.Cancelled, message),
        { IsLastAttempt: true } => Of(WorkKind.Effect, WorkPhase.Restarted, message),
        _ => Of(WorkKind.Effect, WorkPhase.Active, message),
    };

    public static WorkState OfParked(Parked parked)
    {
        if (parked.Message.Effect is not null)
            return Of(WorkKind.Effect, WorkPhase.Parked, parked.Message);
        var kind = TurnIdentity.Of(parked) switch
        {
            { TimerName: not null } => WorkKind.Timer,
            { IsOutcomeOfEffect: true } => WorkKind.Outcome,
            _ => OfMessage(parked.Message).Kind,
        };
        return new(kind, WorkPhase.Parked, HasFailureHandler: parked.Sender is not null);
    }
}
