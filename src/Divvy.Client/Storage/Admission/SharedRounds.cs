namespace Divvy.Client.Storage;

/// <summary>Runs one round at a time. All who ask for one meanwhile share the next. Thread-safe.</summary>
internal sealed class SharedRounds<T>(Func<Task<T>> runAsync)
{
    private readonly Lock gate = new();
    private Task last = Task.CompletedTask;
    private Task<T>? waiting;

    /// <summary>Returns the result of a round that begins after this call.</summary>
    public Task<T> NextAsync()
    {
        lock (gate)
        {
            waiting ??= RunAfterAsync(last);
            last = waiting;
            return waiting;
        }
    }

    private async Task<T> RunAfterAsync(Task previous)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        lock (gate)
            waiting = null;
        return await runAsync().ConfigureAwait(false);
    }
}
