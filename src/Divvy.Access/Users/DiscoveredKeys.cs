using Divvy.Access.Text;
using Microsoft.Extensions.Logging;

namespace Divvy.Access.Users;

/// <summary>Keeps the keys that an issuer publishes up to date. Thread-safe.</summary>
/// <remarks>The first token starts the first fetch. From then on the keys are fetched every <see cref="Interval"/>, so
/// a withdrawn key also ends idle streams and sessions. A token that no known key verifies waits for a fetch that
/// starts after its arrival, because its key may be new. All such tokens share one fetch, and fetches are
/// <see cref="MinGap"/> apart, so forged tokens can neither flood the issuer nor lock a new key out. While the issuer
/// is unreachable the last keys stay valid, and only the request that starts a retry waits for it.</remarks>
internal sealed partial class DiscoveredKeys(DiscoveryClient client, TimeProvider time, ILogger logger) : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MinGap = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FetchTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock gate = new();
    private volatile Snapshot current = new(0, SigningKeySet.Empty, null, 0);
    private long started;
    private Task? pending;
    private ITimer? timer;
    private bool isDisposed;

    public Snapshot Current => current;

    /// <summary>How many fetches have started. A snapshot with a higher number was requested after this call.</summary>
    public long Started => Interlocked.Read(ref started);

    /// <summary>Completes when there is a newer snapshot; null if the issuer is known to be unreachable.</summary>
    public Task? RefreshAsync(Snapshot seen)
    {
        lock (gate)
        {
            if (current.Number != seen.Number)
                return Task.CompletedTask;
            var delay = seen.Number == 0 ? TimeSpan.Zero : MinGap - time.GetElapsedTime(seen.FinishedAt);
            if (isDisposed || (seen.Failure is not null && (pending is not null || delay > TimeSpan.Zero)))
                return null;
            return pending ??= FetchAfterAsync(delay);
        }
    }

    public void Dispose()
    {
        lock (gate)
        {
            isDisposed = true;
            timer?.Dispose();
        }
    }

    private async Task FetchAfterAsync(TimeSpan delay)
    {
        // Yields, so that the caller has left the lock before the fetch starts.
        await Task.Delay(delay > TimeSpan.Zero ? delay : TimeSpan.Zero, time)
            .ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var (number, before) = (Interlocked.Increment(ref started), current);
        var (keys, failure) = await FetchAsync().ConfigureAwait(false);
        if (failure is not null && failure != before.Failure)
            Unreachable(logger, client.Url, SafeText.Visible(failure));
        else if (failure is null && before.Failure is not null)
            Reachable(logger, client.Url);
        lock (gate)
        {
            (current, pending) = (new(number, keys ?? before.Keys, failure, time.GetTimestamp()), null);
            timer?.Dispose();
            if (!isDisposed)
                timer = time.CreateTimer(_ => RefreshAsync(current), null, Interval, Timeout.InfiniteTimeSpan);
        }
    }

    private async Task<(SigningKeySet? Keys, string? Failure)> FetchAsync()
    {
        using var limit = new CancellationTokenSource(FetchTimeout, time);
        try
        {
            return (await client.FetchAsync(limit.Token).ConfigureAwait(false), null);
        }
        catch (OperationCanceledException)
        {
            return (null, $"no response within {FetchTimeout.TotalSeconds} s");
        }
        catch (Exception failure)
        {
            // Whatever an issuer returns, the periodic refresh must go on.
            return (null, failure.Message);
        }
    }

    [LoggerMessage(
        LogLevel.Warning, "Failed to fetch the keys of the issuer at {Url}; known keys stay valid. Cause: {Cause}")]
    private static partial void Unreachable(ILogger logger, Uri url, string cause);

    [LoggerMessage(LogLevel.Information, "Fetched the keys of the issuer at {Url} again")]
    private static partial void Reachable(ILogger logger, Uri url);

    /// <summary>The state after a fetch.</summary>
    /// <param name="Number">Counts fetches; 0 before the first.</param>
    /// <param name="Keys">From the last fetch that succeeded.</param>
    /// <param name="Failure">Why this fetch failed; null if it succeeded.</param>
    /// <param name="FinishedAt">A timestamp.</param>
    public sealed record Snapshot(long Number, SigningKeySet Keys, string? Failure, long FinishedAt);
}
