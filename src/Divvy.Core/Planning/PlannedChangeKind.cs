namespace Divvy.Core.Planning;

/// <summary>What a planned change does. <c>Handoff</c> has the step of each.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum PlannedChangeKind
{
    /// <summary>A shard that nobody ever owned gets an owner.</summary>
    Assign,

    /// <summary>A shard whose owner is gone gets another.</summary>
    Takeover,

    /// <summary>A planned move begins.</summary>
    Move,

    /// <summary>Only the standbys change.</summary>
    SetStandbys,

    /// <summary>A move in progress is given up; the owner stays.</summary>
    CancelMove,

    /// <summary>A shard whose owner cannot begin to serve it goes to an instance that can.</summary>
    Relocate,
}
