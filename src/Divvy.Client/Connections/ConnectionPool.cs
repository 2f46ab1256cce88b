using System.Collections.Concurrent;
using Divvy.Client.Peers;

namespace Divvy.Client.Connections;

/// <summary>One connection to each address, opened when it is first needed. Thread-safe.</summary>
/// <param name="open">Opens a connection to an address with a credential.</param>
/// <param name="credential">The sender's current credential; null: it has none.</param>
/// <param name="timeout">How long opening may take.</param>
/// <param name="time">The clock.</param>
internal sealed class ConnectionPool<TConnection>(
    Func<string, PeerCredential?, CancellationToken, Task<TConnection>> open,
    Func<PeerCredential?> credential,
    TimeSpan timeout,
    TimeProvider time)
    where TConnection : class, IPooledConnection
{
    private readonly ConcurrentDictionary<string, Task<TConnection>> connections = new(StringComparer.Ordinal);

    /// <summary>The connection to an address, if one is open.</summary>
    public TConnection? Find(string address) =>
        connections.TryGetValue(address, out var known) && IsUsable(known) ? known.Result : null;

    /// <summary>The connection to an address. Concurrent callers share one attempt to open it.</summary>
    /// <exception cref="HttpRequestException">There is no connection; the message says why.</exception>
    public Task<TConnection> GetAsync(string address)
    {
        while (true)
        {
            if (connections.TryGetValue(address, out var known))
            {
                if (!known.IsCompleted || IsUsable(known))
                    return known;
                Discard(address, known);
                continue;
            }
            var promise = new TaskCompletionSource<TConnection>(TaskCreationOptions.RunContinuationsAsynchronously);
            if (!connections.TryAdd(address, promise.Task))
                continue;
            _ = OpenAsync(address, promise);
            return promise.Task;
        }
    }

    /// <summary>A new credential gets a new connection, long before the receiver retires the old one.</summary>
    private bool IsUsable(Task<TConnection> known) =>
        known.IsCompletedSuccessfully && known.Result.IsOpen && known.Result.Credential == credential();

    private void Discard(string address, Task<TConnection> known)
    {
        if (connections.TryRemove(KeyValuePair.Create(address, known)) && known.IsCompletedSuccessfully)
            known.Result.Retire();
    }

    private async Task OpenAsync(string address, TaskCompletionSource<TConnection> promise)
    {
        try
        {
            using var late = new SafeTimeout(timeout, time);
            promise.SetResult(await open(address, credential(), late.Token).ConfigureAwait(false));
            DiscardUnusable();
            return;
        }
        catch (OperationCanceledException late)
        {
            promise.SetException(new HttpRequestException(
                $"{address} did not respond within {timeout.TotalSeconds:0.###} s", late));
        }
        catch (Exception failure)
        {
            promise.SetException(failure as HttpRequestException
                ?? new HttpRequestException($"no connection to {address}: {failure.SafeMessage()}", failure));
        }
        // Observed here, in case that nobody waits any more.
        _ = promise.Task.Exception;
    }

    /// <summary>Instances come back at other addresses, so the entries of their old ones are never looked up again.
    /// </summary>
    private void DiscardUnusable()
    {
        foreach (var (address, known) in connections)
        {
            if (known.IsCompleted && !IsUsable(known))
                Discard(address, known);
        }
    }
}
