namespace Divvy.Core.Assignment;

/// <summary>The phase of a shard record in a planned move (docs/design/handoff.md).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ShardPhase
{
    /// <summary>The owner serves, or nobody owns the shard yet.</summary>
    Stable,

    /// <summary>The owner serves; the next owner prepares.</summary>
    Preparing,

    /// <summary>The owner finishes and hands over; the next owner queues.</summary>
    Yielding,

    /// <summary>The shard is being removed: the owner finishes, nobody comes next (R9).</summary>
    Closing,

    /// <summary>The shard has a new owner that does not serve yet: it runs its handlers (R22).</summary>
    Activating,
}
