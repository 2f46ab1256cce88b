using System.Security.Cryptography.X509Certificates;
using Divvy.Rpc.Tls;

namespace Divvy.Rpc.Listening;

/// <summary>How a port is served. Read once, when the server is built.</summary>
public sealed class RpcListenOptions
{
    /// <summary>The server certificate with its private key. Default: no TLS.</summary>
    public X509Certificate2? ServerCertificate { get; set; }

    /// <summary>The authorities trusted for client certificates. If set, every connection must present a certificate
    /// from one of them. Requires <see cref="ServerCertificate"/>.</summary>
    public X509Certificate2Collection? ClientAuthorities { get; set; }

    /// <summary>Certificates that reload when their files change, used instead of fixed certificates and authorities.
    /// </summary>
    public ReloadedFiles<TlsMaterial>? Certificates { get; set; }

    /// <summary>The maximum concurrent calls and requests on one HTTP/2 connection. Default: 10,000: etcd sets no
    /// limit, and its clients put every watch and every call on one connection.</summary>
    public int MaxStreamsPerConnection { get; set; } = 10_000;

    /// <summary>How long an HTTP/2 connection may be silent before the server pings it. Infinite disables pings.
    /// Default: 2 hours, as etcd's <c>grpc-keepalive-interval</c>.</summary>
    public TimeSpan KeepAlivePingDelay { get; set; } = TimeSpan.FromHours(2);

    /// <summary>How long to wait for a ping response before the connection is closed. Default: 20 s, as etcd's
    /// <c>grpc-keepalive-timeout</c>.</summary>
    public TimeSpan KeepAlivePingTimeout { get; set; } = TimeSpan.FromSeconds(20);
}
