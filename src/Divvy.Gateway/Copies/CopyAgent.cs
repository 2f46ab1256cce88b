using System.Collections.Concurrent;
using System.Globalization;
using Divvy.Client.Http;
using Divvy.Client.Routing;

namespace Divvy.Gateway.Copies;

/// <summary>Asks owners for leave to keep their answers, and hears from them when copies end: see
/// <see cref="CopyProtocol"/>. Thread-safe.</summary>
/// <param name="router">Knows the namespace, and has the gateway's credential.</param>
/// <param name="http">Sends to the instance in a request's address. Not disposed here.</param>
/// <param name="end">Ends the copies of a key, by its hash, and what is being loaded for it.</param>
/// <param name="time">The cache's clock.</param>
/// <param name="dice">Where the gateway's name comes from.</param>
internal sealed class CopyAgent(
    ShardRouter router, HttpMessageInvoker http, Action<ulong> end, TimeProvider time, Random dice) : IDisposable
{
    /// <summary>The first read from an instance waits so long at most until it is known how that treats
    /// copies.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<string, CopyLine> lines = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource stopping = new();

    /// <summary>The gateway's name with owners. What a write says, too.</summary>
    public string Name { get; } = dice.NextInt64(1, long.MaxValue).ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>Says in a read that its answer would be kept.</summary>
    /// <param name="request">The read.</param>
    /// <param name="address">Where its owner is, as far as is known.</param>
    /// <param name="timeToLive">How long at most.</param>
    public async ValueTask AskAsync(HttpRequestMessage request, string? address, TimeSpan timeToLive)
    {
        request.Headers.Remove(CopyProtocol.Header);
        request.Headers.TryAddWithoutValidation(CopyProtocol.Header, string.Create(
            CultureInfo.InvariantCulture, $"{Name} {(long)timeToLive.TotalMilliseconds}"));
        if (address is null)
            return;
        var line = LineTo(address);
        line.Use();
        if (!line.Known.IsCompleted)
        {
            await line.Known.WaitAsync(Patience, time, stopping.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>What the owner said.</summary>
    /// <param name="response">The answer to the read.</param>
    /// <param name="address">Where the read was sent.</param>
    public CopyGrant Read(HttpResponseMessage response, string? address)
    {
        if (!response.Headers.TryGetValues(CopyProtocol.Header, out var said))
            return new CopyGrant(address is not null && lines.TryGetValue(address, out var line) && line.IsOld, null);
        // Another instance may have answered than was asked.
        var lease = long.TryParse(said.First(), NumberStyles.None, CultureInfo.InvariantCulture, out var token)
            ? lines.Values.Select(one => one.Lease).FirstOrDefault(one => one?.Token == token)
            : null;
        return new CopyGrant(lease is not null, lease);
    }

    public void Dispose() => stopping.CancelSafely();

    private CopyLine LineTo(string address)
    {
        if (lines.TryGetValue(address, out var known))
            return known;
        var line = new CopyLine(address, Name, router, http, end, time);
        var kept = lines.GetOrAdd(address, line);
        if (kept == line)
            _ = RunAsync(address, line);
        return kept;
    }

    private async Task RunAsync(string address, CopyLine line)
    {
        try
        {
            await line.RunAsync(stopping.Token).ConfigureAwait(false);
        }
        finally
        {
            lines.TryRemove(KeyValuePair.Create(address, line));
        }
    }
}
