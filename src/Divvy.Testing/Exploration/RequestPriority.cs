namespace Divvy.Testing;

/// <summary>Holds back messages, timers and effects while keyed requests run. Otherwise a crash at a step of either
/// would hit the other at a random point, and its replay would differ. Thread-safe.</summary>
/// <remarks>The runs of an exploration share it. A request can itself poll for that work, so the first wait that is in
/// vain is also the last.</remarks>
internal sealed class RequestPriority
{
    private static readonly TimeSpan maxWait = TimeSpan.FromSeconds(3);

    private readonly Lock gate = new();
    private TaskCompletionSource? idle;
    private int running;
    private volatile bool hasGivenUp;

    public void BeginRequest()
    {
        lock (gate)
        {
            if (running++ == 0)
                idle = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    public void EndRequest()
    {
        lock (gate)
        {
            if (--running == 0)
                idle!.TrySetResult();
        }
    }

    /// <summary>A request has begun to wait for an outcome, so it needs that work.</summary>
    public void LetWorkRun() => Volatile.Read(ref idle)?.TrySetResult();

    public async Task WaitForRequestsAsync()
    {
        if (hasGivenUp || Volatile.Read(ref idle)?.Task is not { } ended)
            return;
        await ended.WaitAsync(maxWait).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!ended.IsCompleted)
            hasGivenUp = true;
    }
}
