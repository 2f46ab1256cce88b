namespace Divvy.Client.Overload;

/// <summary>An attempt that wants a place in a lane.</summary>
/// <param name="Most">How many its caller allows under way.</param>
/// <param name="DeadlineMs">How long its caller waits in all.</param>
/// <param name="LeftMs">What is left of that.</param>
/// <param name="Adapts">False: only <paramref name="Most"/> holds it back. So it is with what a handler sends, because
/// the requests that hold the places may be waiting for it.</param>
/// <param name="IsRetry">It is not the first.</param>
internal readonly record struct LaneRequest(
    int Most, long DeadlineMs, long LeftMs, bool Adapts = true, bool IsRetry = false)
{
    /// <summary>How long it can wait in a queue before that counts as a sign of overload.</summary>
    public long QueueToleranceMs => DeadlineMs / 10;
}
