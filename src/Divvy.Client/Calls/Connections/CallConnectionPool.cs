using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using Divvy.Client.Http;
using Divvy.Client.Peers;

namespace Divvy.Client.Calls.Connections;

/// <summary>One line to each instance that is called, made when it is first needed. Thread-safe.</summary>
internal sealed class CallConnectionPool : IDisposable
{
    private readonly ConcurrentDictionary<string, Task<CallConnection>> lines = [];
    private readonly string space;
    private readonly ConnectionConfig options;
    private readonly HttpMessageInvoker http;
    private readonly TimeProvider time;
    private readonly Ticker ticker;
    private volatile bool isDisposed;

    public CallConnectionPool(string space, ConnectionConfig options, TimeProvider time)
    {
        (this.space, this.options, this.time) = (space, options, time);
        http = new HttpMessageInvoker(
            options.HttpHandler
                ?? new SocketsHttpHandler { UseProxy = false, UseCookies = false, AllowAutoRedirect = false },
            disposeHandler: options.HttpHandler is null);
        ticker = new Ticker(time);
    }

    /// <summary>The id of the caller's cluster; null or empty: not known.</summary>
    public Func<string?> Cluster { get; init; } = static () => null;

    /// <summary>What the caller proves itself with; null: it has no credential.</summary>
    public Func<PeerCredential?> Credential { get; init; } = static () => null;

    /// <summary>The line to an instance, if there is one.</summary>
    public CallConnection? Find(string address) =>
        lines.TryGetValue(address, out var made) && made.IsCompletedSuccessfully && IsUsable(made.Result)
            ? made.Result
            : null;

    /// <exception cref="HttpRequestException">There is no connection; the message says why.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    /// <exception cref="ObjectDisposedException">The caller was disposed.</exception>
    public async Task<CallConnection> ConnectAsync(string address, CancellationToken cancellationToken)
    {
        if (Find(address) is { IsDoubtful: true } quiet)
        {
            try
            {
                await quiet.ProbeAsync().WaitAsync(options.ConnectTimeout, time, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                quiet.Retire();
            }
        }
        return await FindOrMakeAsync(address, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>A new credential gets a new connection, long before the owner retires the old one.</summary>
    private bool IsUsable(CallConnection line) => line.IsOpen && line.Credential == Credential();

    private Task<CallConnection> FindOrMakeAsync(string address, CancellationToken cancellationToken)
    {
        if (isDisposed)
            throw Disposed();
        while (true)
        {
            if (lines.TryGetValue(address, out var known))
            {
                if (!known.IsCompleted || (known.IsCompletedSuccessfully && IsUsable(known.Result)))
                    return known.WaitAsync(cancellationToken);
                if (lines.TryRemove(KeyValuePair.Create(address, known)) && known.IsCompletedSuccessfully)
                    known.Result.Retire();
                continue;
            }
            var promise = new TaskCompletionSource<CallConnection>(TaskCreationOptions.RunContinuationsAsynchronously);
            if (!lines.TryAdd(address, promise.Task))
                continue;
            _ = MakeAsync(address, promise);
            return promise.Task.WaitAsync(cancellationToken);
        }
    }

    public void Dispose()
    {
        isDisposed = true;
        ticker.Dispose();
        foreach (var line in ticker.Lines.Cast<CallConnection>())
            line.Close(Disposed());
        http.Dispose();
    }

    private async Task MakeAsync(string address, TaskCompletionSource<CallConnection> promise)
    {
        try
        {
            using var late = new CancellationTokenSource(options.ConnectTimeout, time);
            promise.SetResult(await MakeAsync(address, late.Token).ConfigureAwait(false));
        }
        catch (OperationCanceledException late)
        {
            promise.SetException(new HttpRequestException(
                $"{address} did not respond within {options.ConnectTimeout.TotalSeconds:0.###} s", late));
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            promise.SetException(failure as HttpRequestException
                ?? new HttpRequestException($"no connection to {address}: {failure.Message}", failure));
        }
        // Observed here, in case that nobody waits any more.
        _ = promise.Task.Exception;
    }

    private async Task<CallConnection> MakeAsync(string address, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, CallPath.For(address, space))
        {
            Version = HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        request.Headers.Connection.Add("Upgrade");
        request.Headers.Upgrade.Add(new(CallPath.Protocol));
        request.Headers.Add(CallPath.MaxBytesHeader, options.MaxMessageBytes.ToString(CultureInfo.InvariantCulture));
        if (Cluster() is { Length: > 0 } cluster)
            request.Headers.Add(ShardHeaders.Cluster, cluster);
        options.PrepareConnection?.Invoke(request);
        var credential = Credential();
        credential?.AddTo(request, PeerPurpose.Connect);
        var response = await http.SendAsync(request, cancellationToken).ConfigureAwait(false);
        if (response.StatusCode != HttpStatusCode.SwitchingProtocols)
        {
            using (response)
            {
                throw new HttpRequestException(
                    await WhyAsync(address, response, cancellationToken).ConfigureAwait(false));
            }
        }
        var limit = response.Headers.TryGetValues(CallPath.MaxBytesHeader, out var values)
            && int.TryParse(values.First(), NumberStyles.None, CultureInfo.InvariantCulture, out var most)
            ? most
            : int.MaxValue;
        var stream = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        return new CallConnection(stream, options.MaxMessageBytes, limit, ticker) { Credential = credential };
    }

    private static async Task<string> WhyAsync(
        string address, HttpResponseMessage response, CancellationToken cancellationToken)
    {
        var said = await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false);
        var answer = $"{address} does not accept calls, it returned {(int)response.StatusCode}";
        return response.StatusCode switch
        {
            HttpStatusCode.NotFound => $"{answer}: it has no call handlers (AddShardCallHandler)",
            HttpStatusCode.BadRequest when said.Contains("HTTP/2", StringComparison.Ordinal) =>
                $"{answer}: its port supports HTTP/2 only, and calls need HTTP/1.1",
            _ => said.Length is > 0 and < 500 ? $"{answer}: {said}" : answer,
        };
    }

    /// <summary>Names the type that the application has disposed.</summary>
    private static ObjectDisposedException Disposed() => new("ShardCaller");
}
