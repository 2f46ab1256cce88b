namespace Divvy.Torture.Load;

/// <summary>What a client does after an answer that never came: it waits a little, so that dead members do not make it try
/// thousands of times.</summary>
internal static class Patience
{
    private static readonly TimeSpan pause = TimeSpan.FromMilliseconds(20);

    public static async Task PauseAsync(CancellationToken stop)
    {
        // A cancellation means that the round is over.
        await Task.Delay(pause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
