namespace Divvy.Core.Assignment;

/// <summary>Timeouts for the phases of a move, in milliseconds. All must be above 0.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MoveDeadlinesOptions
{
    /// <summary>How long the next owner can prepare before the move is cancelled. Default: 60 seconds, enough for a
    /// slow cold load.</summary>
    public long PrepareTimeoutMs { get; init; } = 60_000;

    /// <summary>How long a prepared new owner can take to activate a shard before the shard moves back or elsewhere. An
    /// owner that starts cold also gets <see cref="PrepareTimeoutMs"/> to prepare. Default: 10 seconds, because
    /// requests wait that long and a stopping host still has time to try another instance.</summary>
    public long ActivationTimeoutMs { get; init; } = 10_000;

    /// <summary>How long the owner can take to yield or close a shard. After that, the wait is reported (exclusive) or
    /// the move proceeds without the owner (affinity). Default: 10 seconds, a typical request timeout.</summary>
    public long YieldTimeoutMs { get; init; } = 10_000;

    /// <summary>How often a wait is reported again and a due step is proposed again. Default: 5 seconds.</summary>
    public long RepeatMs { get; init; } = 5_000;
}
