namespace Divvy.Rpc.Threading;

/// <summary>Estimates how long a healthy process can stand still on an oversubscribed machine. Pure.</summary>
/// <remarks>A garbage collection stops all managed threads, and it shares the processors with every other runnable
/// thread. A collection of 20 ms takes 2 s behind a hundred of them.</remarks>
internal sealed class PauseEstimate
{
    /// <summary>The time to live of sessions while their store's leader expects long pauses (R33 in
    /// docs/design/handoff.md).</summary>
    public static readonly TimeSpan ExtendedTtl = TimeSpan.FromSeconds(12);

    /// <summary>The expected pause from which sessions are extended.</summary>
    public static readonly TimeSpan ExtendsFrom = TimeSpan.FromSeconds(1.5);

    /// <summary>A leader that really hangs must still be replaced before extended sessions end.</summary>
    public static readonly TimeSpan Longest = ExtendedTtl / 2;

    /// <summary>How long an estimate outlasts the load, so that a pause that began under it can end.</summary>
    public static readonly TimeSpan Hold = TimeSpan.FromSeconds(2);

    /// <summary>Runnable threads per processor that an ordinary busy machine has. Default timeouts allow for them.
    /// </summary>
    private const double OrdinaryLoad = 10;

    private static readonly TimeSpan collection = TimeSpan.FromMilliseconds(50);

    private double previousLoad;
    private TimeSpan held;
    private TimeSpan heldUntil;

    /// <summary>Takes a sample of the runnable threads per processor, and returns the estimate. One high sample alone
    /// is a burst, and does not count.</summary>
    public TimeSpan Update(double load, TimeSpan now)
    {
        var excess = Math.Max(0, Math.Min(load, previousLoad) - OrdinaryLoad);
        previousLoad = load;
        var pause = collection * Math.Min(excess, Longest / collection);
        if (pause >= held || now >= heldUntil)
        {
            held = pause;
            heldUntil = now + Hold;
        }

        return held;
    }
}
