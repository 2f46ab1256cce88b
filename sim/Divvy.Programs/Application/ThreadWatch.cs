namespace Divvy.Programs.Application;

/// <summary>Notices when the code of a run does not execute one piece at a time (E31 in docs/design/entities.md). Thread-safe.</summary>
/// <remarks>The simulator has one thread, so pieces can overlap only on real processes.</remarks>
internal sealed class ThreadWatch
{
    /// <summary>Keeps a piece busy for some microseconds, so that an overlap can show.</summary>
    private const int Spins = 100;

    private int pieces;

    /// <summary>What was wrong; null: nothing.</summary>
    public string? Fault { get; private set; }

    /// <summary>Call it from a piece that has awaited a call.</summary>
    public void Check()
    {
        if (Interlocked.Increment(ref pieces) > 1)
            Fault = "two pieces of a run have overlapped";
        if (SynchronizationContext.Current is null)
            Fault ??= "a run has continued without its context";
        Thread.SpinWait(Spins);
        Interlocked.Decrement(ref pieces);
    }
}
