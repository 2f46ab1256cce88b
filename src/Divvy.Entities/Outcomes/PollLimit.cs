namespace Divvy.Entities;

/// <summary>Counts the polls for events and outcomes that wait at this instance. Thread-safe.</summary>
/// <param name="maxCalls">How many calls the instance takes. A quarter of them is left to other calls.</param>
internal sealed class PollLimit(int maxCalls)
{
    /// <summary>The delay before a poll is repeated that was not allowed to wait.</summary>
    public const int BusyPauseMs = 500;

    /// <summary>The delay before a poll is repeated that a move has ended.</summary>
    public const int MovePauseMs = 10;

    private int waiting;

    /// <summary>Returns whether the poll may wait. Call <see cref="Leave"/> in either case. A poll that has followed
    /// its shard would hold up the stop of the instance that it has passed.</summary>
    public bool Enter(bool isForwarded) => Interlocked.Increment(ref waiting) <= 3L * maxCalls / 4 && !isForwarded;

    public void Leave() => Interlocked.Decrement(ref waiting);
}
