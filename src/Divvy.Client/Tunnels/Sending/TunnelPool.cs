using System.Collections.Concurrent;
using Divvy.Client.Connections;
using Divvy.Client.Peers;

namespace Divvy.Client.Tunnels.Sending;

/// <summary>A sender's tunnels, one for each instance. They are opened in the background, because a request can always
/// use HTTP instead. An instance is named by its origin: scheme, host and port. Thread-safe.</summary>
internal sealed class TunnelPool
{
    private static readonly TimeSpan openWithin = TimeSpan.FromSeconds(5);

    /// <summary>An earlier version, another server than Kestrel, or a proxy without WebSockets has no tunnels.
    /// </summary>
    private static readonly TimeSpan askAgainAfter = TimeSpan.FromSeconds(30);

    /// <summary>The origins whose tunnel is being opened, or was rejected, and what requests may wait for.</summary>
    private readonly ConcurrentDictionary<string, Task> attempts = new(StringComparer.Ordinal);

    private readonly ConnectionPool<Tunnel> pool;
    private readonly UpgradeClient upgrades;
    private readonly TimeProvider time;
    private readonly CancellationToken ended;

    /// <param name="http">Opens the tunnels.</param>
    /// <param name="space">The namespace.</param>
    /// <param name="credential">The sender's current credential.</param>
    /// <param name="time">The clock.</param>
    /// <param name="log">Told about proxies.</param>
    /// <param name="ended">The sender has stopped.</param>
    public TunnelPool(
        HttpMessageInvoker http,
        string space,
        Func<PeerCredential> credential,
        TimeProvider time,
        ProxyLog? log,
        CancellationToken ended)
    {
        this.time = time;
        this.ended = ended;
        var path = $"{TunnelProtocol.Prefix}/{Uri.EscapeDataString(space)}";
        upgrades = new UpgradeClient(http, TunnelProtocol.Name, path) { Log = log };
        pool = new ConnectionPool<Tunnel>(OpenAsync, credential, openWithin, time);
    }

    /// <summary>Returns a usable tunnel if there is one, and opens none.</summary>
    public Tunnel? FindOpen(string origin) => pool.Find(origin) is { } tunnel && tunnel.IsUsable() ? tunnel : null;

    /// <summary>Null: there is no usable tunnel. One is opened for later requests.</summary>
    public Tunnel? Find(string origin)
    {
        if (pool.Find(origin) is { } tunnel)
            return tunnel.IsUsable() ? tunnel : null;
        if (ended.IsCancellationRequested || attempts.ContainsKey(origin))
            return null;
        var answered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (attempts.TryAdd(origin, TunnelProtocol.WaitBrieflyAsync(answered.Task, time)))
        {
            using (ExecutionContext.SuppressFlow())
                _ = Task.Run(() => AttemptAsync(origin, answered));
        }
        return null;
    }

    /// <summary>After <see cref="Find"/> has found none: waits briefly for one that is being opened or pinged. That
    /// costs a burst of requests less than a connection for each.</summary>
    public async Task<Tunnel?> WaitAsync(string origin)
    {
        if ((attempts.GetValueOrDefault(origin) ?? pool.Find(origin)?.Pinging) is { } pending)
            await pending.ConfigureAwait(false);
        return FindOpen(origin);
    }

    private async Task AttemptAsync(string origin, TaskCompletionSource answered)
    {
        try
        {
            await pool.GetAsync(origin).ConfigureAwait(false);
        }
        catch (UpgradeRejectedException rejection) when (!rejection.IsTransient)
        {
            answered.SetResult();
            await Task.Delay(askAgainAfter, time, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        catch (HttpRequestException)
        {
            // The requests themselves meet the same failure, and report it.
        }
        attempts.TryRemove(origin, out _);
        answered.TrySetResult();
    }

    private async Task<Tunnel> OpenAsync(string origin, PeerCredential? credential, CancellationToken cancellationToken)
    {
        var (stream, _) = await upgrades.OpenAsync(origin, credential, cancellationToken).ConfigureAwait(false);
        var tunnel = new Tunnel(stream, time) { Credential = credential };
        _ = RunAsync(tunnel);
        return tunnel;
    }

    private async Task RunAsync(Tunnel tunnel)
    {
        using var leaving = ended.Register(tunnel.Retire);
        await tunnel.RunAsync().ConfigureAwait(false);
    }
}
