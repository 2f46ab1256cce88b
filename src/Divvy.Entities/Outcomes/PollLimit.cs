namespace Divvy.Entities;

/// <summary>Counts the polls for events and outcomes that wait at this instance. Thread-safe.</summary>
internal sealed class PollLimit
{
    /// <summary>The delay before a poll is repeated that was not allowed to wait.</summary>
    public const int BusyPauseMs = 500;

    /// <summary>The delay before a poll is repeated that a move has ended.</summary>
    public const int MovePauseMs = 10;

    /// <summary>Three quarters of the calls that an instance takes by default.</summary>
    private const int MaxWaiting = 12_288;

    private int waiting;

    /// <summary>Returns whether the poll may wait. Call <see cref="Leave"/> in either case.</summary>
    public bool Enter() => Interlocked.Increment(ref waiting) <= MaxWaiting;

    public void Leave() => Interlocked.Decrement(ref waiting);
}
