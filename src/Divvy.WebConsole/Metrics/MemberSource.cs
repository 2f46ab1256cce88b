using System.Net.Security;

namespace Divvy.WebConsole.Metrics;

/// <summary>How a server gets the metrics of its store's members.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MemberSource
{
    /// <summary>The member in this process, and its metrics as text, or null if the store is etcd.</summary>
    public (ulong Id, Func<string> Render)? Own { get; init; }

    /// <summary>Configures TLS for https members. Default: the machine's CAs and no client certificate.</summary>
    public Action<SslClientAuthenticationOptions>? Tls { get; init; }
}
