using Microsoft.Extensions.Logging;

namespace Divvy;

// Cancels a token, and reports what its callbacks throw instead of throwing it. All callbacks run, also those of linked
// tokens. A source that is disposed stays as it is.
[Microsoft.CodeAnalysis.Embedded]
internal static class SafeCancellation
{
    private const string Place = "A callback on a cancellation token";

    public static void CancelSafely(this CancellationTokenSource source, ILogger? logger = null)
    {
        try
        {
            source.Cancel();
        }
        catch (AggregateException failure)
        {
            ContainedFailures.Report(Place, failure, logger);
        }
        catch (ObjectDisposedException)
        {
            // Its work has ended.
        }
    }

    // The token is cancelled at once, and its callbacks run on the thread pool.
    public static async Task CancelSafelyAsync(this CancellationTokenSource source, ILogger? logger = null)
    {
        try
        {
            await source.CancelAsync().ConfigureAwait(false);
        }
        catch (AggregateException failure)
        {
            ContainedFailures.Report(Place, failure, logger);
        }
        catch (ObjectDisposedException)
        {
            // Its work has ended.
        }
    }
}
