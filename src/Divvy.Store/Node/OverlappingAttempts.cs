namespace Divvy.Store.Node;

/// <summary>Waits for a request that is safe to repeat, on a thread that must not depend on the thread pool.</summary>
/// <remarks>One attempt can get stuck. For example, an <c>await</c> whose task completes at that very moment continues
/// on the pool, which may be starved. Giving an attempt up would be wrong on a machine that is merely slow, so the
/// earlier ones stay valid.</remarks>
internal static class OverlappingAttempts
{
    /// <summary>How many waits of <see cref="LeaderDesk.Retry"/> pass before another attempt begins.</summary>
    private const int WaitsForEach = 25;

    /// <summary>Blocks until an attempt has ended, and returns its result; null: it is over before that.</summary>
    public static T? WaitForFirst<T>(Func<Task<T?>> attempt, Func<bool> isOver)
        where T : class
    {
        Task<T?>[] attempts = [];
        for (var waits = 0; ; waits++)
        {
            if (waits % WaitsForEach == 0)
                attempts = [.. attempts, attempt()];
            if (Task.WaitAny(attempts, LeaderDesk.Retry) is >= 0 and var first)
                return attempts[first].Result;
            if (isOver())
                return null;
        }
    }
}
