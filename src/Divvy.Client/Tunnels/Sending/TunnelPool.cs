using System.Collections.Concurrent;
using System.Net;
using Divvy.Client.Peers;

namespace Divvy.Client.Tunnels.Sending;

/// <summary>A sender's tunnels, one for each instance. Thread-safe.</summary>
/// <param name="http">Opens them.</param>
/// <param name="space">The namespace.</param>
/// <param name="credential">The sender's current credential.</param>
/// <param name="time">The clock.</param>
/// <param name="ended">The sender has stopped.</param>
internal sealed class TunnelPool(
    HttpMessageInvoker http, string space, Func<PeerCredential> credential, TimeProvider time, CancellationToken ended)
{
    private static readonly TimeSpan openWithin = TimeSpan.FromSeconds(5);

    /// <summary>An earlier version, another server than Kestrel, or a proxy between the instances has no tunnels.
    /// </summary>
    private static readonly TimeSpan askAgainAfter = TimeSpan.FromSeconds(30);

    /// <summary>By host and port. Null: it is being opened, or was rejected.</summary>
    private readonly ConcurrentDictionary<string, Tunnel?> tunnels = new(StringComparer.Ordinal);

    /// <summary>Null: there is no usable tunnel. One is opened for later requests.</summary>
    public Tunnel? Find(string authority)
    {
        if (tunnels.TryGetValue(authority, out var tunnel))
            return tunnel?.IsUsable() == true ? tunnel : null;
        if (!ended.IsCancellationRequested && tunnels.TryAdd(authority, null))
        {
            using (ExecutionContext.SuppressFlow())
                _ = Task.Run(() => RunAsync(authority));
        }
        return null;
    }

    private async Task RunAsync(string authority)
    {
        try
        {
            using var response = await AskAsync(authority).ConfigureAwait(false);
            if (response.StatusCode != HttpStatusCode.SwitchingProtocols)
            {
                await Task.Delay(askAgainAfter, time, ended).ConfigureAwait(false);
                return;
            }
            var tunnel = new Tunnel(await response.Content.ReadAsStreamAsync(ended).ConfigureAwait(false), time);
            using var leaving = ended.Register(tunnel.Retire);
            tunnels[authority] = tunnel;
            await tunnel.RunAsync().ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException
            or ObjectDisposedException)
        {
            // The requests themselves meet the same failure, and report it.
        }
        finally
        {
            tunnels.TryRemove(authority, out _);
        }
    }

    private async Task<HttpResponseMessage> AskAsync(string authority)
    {
        using var late = new CancellationTokenSource(openWithin, time);
        using var request = new HttpRequestMessage(
            HttpMethod.Get, $"http://{authority}{TunnelProtocol.Prefix}/{Uri.EscapeDataString(space)}");
        request.Headers.Connection.Add("Upgrade");
        request.Headers.Upgrade.Add(new(TunnelProtocol.Name));
        credential().AddTo(request, PeerPurpose.Connect);
        return await http.SendAsync(request, late.Token).ConfigureAwait(false);
    }
}
