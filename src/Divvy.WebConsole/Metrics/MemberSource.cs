using System.Net.Security;

namespace Divvy.WebConsole.Metrics;

/// <summary>How a server comes by the metrics of its store's members.</summary>
public sealed record MemberSource
{
    /// <summary>The member in this process, and its metrics as text; null: the store is an etcd.</summary>
    public (ulong Id, Func<string> Render)? Own { get; init; }

    /// <summary>For members with https addresses. Default: the machine's authorities, and no certificate.</summary>
    public Action<SslClientAuthenticationOptions>? Tls { get; init; }
}
