namespace Divvy.Gateway.Instances;

/// <summary>The time in which a request waits for its owner. Only then does it hold a place among the requests to that
/// instance, and only then does the response timeout run. Thread-safe.</summary>
/// <remarks>The wait pauses while the gateway waits for the caller's body, and ends when the response begins. So
/// uploads and streams can last for any time, and take nothing from other requests.</remarks>
/// <param name="place">A place that the request has taken, or null if it is not counted.</param>
internal sealed class OwnerWait(InstanceLoad.Counter? place)
{
    private SafeTimeout? silence;
    private TimeSpan patience;
    private Phase phase;

    private enum Phase
    {
        Waiting,
        Paused,
        Ended,
    }

    /// <summary>Sets the timeout of the current attempt, which starts again after each pause.</summary>
    public void Watch(SafeTimeout timeout, TimeSpan length)
    {
        patience = length;
        silence = timeout;
    }

    public void SetPaused(bool isPaused)
    {
        var from = isPaused ? Phase.Waiting : Phase.Paused;
        if (Interlocked.CompareExchange(ref phase, isPaused ? Phase.Paused : Phase.Waiting, from) != from)
            return;
        silence?.Restart(isPaused ? Timeout.InfiniteTimeSpan : patience);
        if (isPaused)
            place?.Leave();
        else
            place?.Enter();
    }

    /// <summary>Gives the place back. Idempotent.</summary>
    public void End()
    {
        if (Interlocked.Exchange(ref phase, Phase.Ended) == Phase.Waiting)
            place?.Leave();
    }
}
