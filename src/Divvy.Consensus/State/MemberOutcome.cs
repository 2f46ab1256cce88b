namespace Divvy.Consensus.State;

/// <summary>The outcome of a membership change.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum MemberOutcome
{
    Ok,
    NotFound,
    IdExists,
    PeerUrlExists,
    NotALearner,
    LearnerNotReady,
    TooManyLearners,
    NotEnoughStartedMembers,

    /// <summary>Another change is in progress, or who was asked does not lead.</summary>
    Refused,
}
