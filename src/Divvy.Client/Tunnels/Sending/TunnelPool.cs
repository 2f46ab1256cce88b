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

    /// <summary>By host and port. An entry has no tunnel while it is being opened, or after it was rejected.</summary>
    private readonly ConcurrentDictionary<string, (Tunnel? Tunnel, Task Opening)> tunnels = new(StringComparer.Ordinal);

    /// <summary>Null: there is no usable tunnel. One is opened for later requests.</summary>
    public Tunnel? Find(string authority)
    {
        if (tunnels.TryGetValue(authority, out var known))
            return known.Tunnel?.IsUsable() == true ? known.Tunnel : null;
        if (ended.IsCancellationRequested)
            return null;
        var answered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (tunnels.TryAdd(authority, (null, TunnelProtocol.WaitBrieflyAsync(answered.Task, time))))
        {
            using (ExecutionContext.SuppressFlow())
                _ = Task.Run(() => RunAsync(authority, answered));
        }
        return null;
    }

    /// <summary>After <see cref="Find"/> has found none: waits briefly for one that is being opened or pinged. That
    /// costs a burst of requests less than a connection for each.</summary>
    public async Task<Tunnel?> WaitAsync(string authority)
    {
        if (tunnels.TryGetValue(authority, out var known))
            await (known.Tunnel?.Pinging ?? known.Opening).ConfigureAwait(false);
        return tunnels.ContainsKey(authority) ? Find(authority) : null;
    }

    private async Task RunAsync(string authority, TaskCompletionSource answered)
    {
        try
        {
            using var response = await AskAsync(authority).ConfigureAwait(false);
            if (response.StatusCode != HttpStatusCode.SwitchingProtocols)
            {
                answered.SetResult();
                await Task.Delay(askAgainAfter, time, ended).ConfigureAwait(false);
                return;
            }
            var tunnel = new Tunnel(await response.Content.ReadAsStreamAsync(ended).ConfigureAwait(false), time);
            using var leaving = ended.Register(tunnel.Retire);
            tunnels[authority] = (tunnel, answered.Task);
            answered.SetResult();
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
            answered.TrySetResult();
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
