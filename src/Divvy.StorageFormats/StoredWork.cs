namespace Divvy.StorageFormats;

/// <summary>The unfinished work in one value of an entity. This is the only list of the values that hold work.
/// </summary>
/// <param name="State">What <see cref="WorkMachine"/> needs.</param>
/// <param name="Turn">The turn whose journal the entity keeps for it; null: there is none.</param>
/// <param name="Incarnation">The earliest incarnation of the entity whose handler it may still call; null: it calls
/// none.</param>
internal readonly record struct StoredWork(WorkState State, TurnIdentity? Turn = null, long? Incarnation = null)
{
    /// <summary>How the names of an entity's values with work begin.</summary>
    public static string[] PrefixesOf(string type) =>
    [
        ValueNames.Of(type, ValueKind.Effect),
        ValueNames.Of(type, ValueKind.Outbox),
        ValueNames.Of(type, ValueKind.Bundle),
        ValueNames.Of(type, ValueKind.Mark, ValueNames.OwedOutcome),
        ValueNames.Of(type, ValueKind.Parked),
        ValueNames.Of(type, ValueKind.Timer),
    ];

    /// <summary>Null: the value holds no work.</summary>
    /// <param name="key">The value's key.</param>
    /// <param name="name">Its name.</param>
    /// <param name="bytes">Its bytes.</param>
    /// <param name="dueMs">When it is due, if it is.</param>
    /// <param name="nowMs">The time by which timers are due.</param>
    public static StoredWork? Of(string key, string name, ReadOnlySpan<byte> bytes, long? dueMs, long nowMs)
    {
        if (ValueNames.Parse(name) is not var (type, kind, rest))
            return null;
        return kind switch
        {
            ValueKind.Effect => OfEffect(rest, Message.Parser.ParseFrom(bytes)),
            ValueKind.Outbox => OfMessage(type, key, Envelope.Parser.ParseFrom(bytes)),
            ValueKind.Bundle => new(new(WorkKind.Message, WorkPhase.Active), Incarnation: 0),
            ValueKind.Mark when dueMs is not null && IsOwedOutcome(rest) =>
                new(new(WorkKind.Outcome, WorkPhase.Active), Incarnation: 0),
            ValueKind.Parked => OfParked(Parked.Parser.ParseFrom(bytes)),
            ValueKind.Timer => OfTimer(rest, StoredTimer.Parser.ParseFrom(bytes), isDue: dueMs <= nowMs),
            _ => null,
        };
    }

    public static StoredWork OfParked(Parked parked)
    {
        var state = WorkState.OfParked(parked);
        // An occurrence has an incarnation only if it is half done.
        var isOwn = state.Kind is WorkKind.Effect or WorkKind.Outcome
            || (state.Kind == WorkKind.Timer && parked.Message.Incarnation > 0);
        return new(state, TurnIdentity.Of(parked), isOwn ? parked.Message.StartedIn : null);
    }

    private static bool IsOwedOutcome(string rest) => rest.StartsWith(ValueNames.OwedOutcome, StringComparison.Ordinal);

    private static StoredWork OfEffect(string rest, Message message) =>
        new(WorkState.OfEffect(message), TurnIdentity.OfOutcome(rest, message), message.StartedIn);

    private static StoredWork OfMessage(string type, string key, Envelope envelope)
    {
        var message = envelope.Message;
        var isOwnOutcome = message.IsOutcome && envelope.Receiver.Type == type && envelope.Receiver.Key == key;
        var comesBack = isOwnOutcome || message.OnFailure is not null;
        return new(WorkState.OfMessage(message), Incarnation: comesBack ? message.StartedIn : null);
    }

    private static StoredWork OfTimer(string name, StoredTimer timer, bool isDue)
    {
        var phase = isDue || timer.Message.Attempts > 0 ? WorkPhase.Active : WorkPhase.Scheduled;
        return new(WorkState.Of(WorkKind.Timer, phase, timer.Message), TurnIdentity.OfTimer(name, timer));
    }
}
