namespace Divvy.Consensus.State;

/// <summary>Raises an alarm, or clears it. Clearing with member 0 clears that kind for every member, clearing kind
/// <see cref="AlarmKind.None"/> every kind.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AlarmCommand(Alarm Alarm, bool Raise) : StoreCommand;
