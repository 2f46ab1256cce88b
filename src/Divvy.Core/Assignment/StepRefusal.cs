namespace Divvy.Core.Assignment;

/// <summary>Why no step follows. All of these are expected, because messages can be late, duplicated or out of
/// order.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum StepRefusal
{
    /// <summary>Nothing was rejected.</summary>
    None,

    /// <summary>The acknowledgement is for another version of the record. The role is sent and acknowledged again
    /// (R7).</summary>
    Stale,

    /// <summary>The session is not the one the record gives this part to (R1).</summary>
    OtherSession,

    /// <summary>The step does not exist in the record's phase.</summary>
    WrongPhase,

    /// <summary>The record is already in that state.</summary>
    NothingToChange,

    /// <summary>The session named is already the owner, or named twice, or there are too many.</summary>
    BadTarget,

    /// <summary>The ownership mode forbids it: an exclusive shard never flips without its owner's acknowledgement
    /// (R10).</summary>
    Mode,

    /// <summary>The acknowledgement is for events and measurements, no step waits for it.</summary>
    Informative,
}
