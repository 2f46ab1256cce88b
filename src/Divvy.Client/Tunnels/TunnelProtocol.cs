namespace Divvy.Client.Tunnels;

/// <summary>A tunnel carries small HTTP requests from a peer to an instance as frames on one connection, so that
/// concurrent requests share system calls. It begins as <c>GET /_divvy/requests/{namespace}</c> with an upgrade.
/// </summary>
internal static class TunnelProtocol
{
    public const string Prefix = "/_divvy/requests";

    /// <summary>A version that cannot be read by this one gets another name.</summary>
    public const string Name = "divvy-request";

    public const int MaxBodyBytes = 16 * 1024;

    /// <summary>The requests that one tunnel has in flight. Further ones use HTTP.</summary>
    public const int MaxRequests = 1024;

    /// <summary>As in HttpClient.</summary>
    public const int MaxResponseHeadBytes = 64 * 1024;

    /// <summary>How much of a response's body may be sent before it is read.</summary>
    public const int WindowBytes = 128 * 1024;

    /// <summary>Waits for a tunnel to open or to answer a ping, for half a second at most. Does not throw.</summary>
    public static async Task WaitBrieflyAsync(Task ready, TimeProvider time) =>
        await ready.WaitAsync(TimeSpan.FromSeconds(0.5), time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Whether a request without a body has <c>Content-Length: 0</c>, as from HttpClient.</summary>
    public static bool StatesLength(string method) => method is not ("GET" or "HEAD" or "OPTIONS" or "DELETE");

    /// <summary>Whether a server would pass the target's path on as it is. Other paths use HTTP, so that only the
    /// server decodes and normalizes them.</summary>
    public static bool IsPlain(ReadOnlySpan<char> target)
    {
        var path = target.IndexOf('?') is >= 0 and var query ? target[..query] : target;
        return path is ['/', ..] && !target.ContainsAnyExceptInRange('!', '~') && !path.Contains('%')
            && !path.Contains("/.", StringComparison.Ordinal);
    }
}
