namespace Divvy.Client.CacheLeases;

/// <summary>Wakes everybody who waits for the next time that something happens. Guarded by its owner.</summary>
internal sealed class Signal
{
    private TaskCompletionSource? next;

    /// <summary>Completes the next time.</summary>
    public Task Next => (next ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    public void Raise()
    {
        next?.SetResult();
        next = null;
    }
}
