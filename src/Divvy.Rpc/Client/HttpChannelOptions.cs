using System.Net;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core.Interceptors;

namespace Divvy.Rpc.Client;

/// <summary>How a channel over HTTP/2 connects. Read once, when the channel is made.</summary>
public sealed class HttpChannelOptions
{
    private int? receiveLimit;

    /// <summary>The authorities trusted for server certificates. Default: those of the machine. Revocation is not
    /// checked for custom authorities.</summary>
    public X509Certificate2Collection? TrustedAuthorities { get; set; }

    /// <summary>The client certificate, with its private key, to present to servers that request one.</summary>
    public X509Certificate2? ClientCertificate { get; set; }

    /// <summary>A token, and certificate files for the certificates that are not set directly. Default: none.</summary>
    public ServerCredentials? Credentials { get; set; }

    /// <summary>The name that the server certificate must have, also sent as <c>:authority</c>. Default: the host of
    /// the address.</summary>
    public string? ServerName { get; set; }

    /// <summary>The maximum response size in bytes. A larger response fails the call with
    /// <see cref="RpcStatusCode.ResourceExhausted"/>. Default: 4 MiB, as in every gRPC implementation, but 512 MiB for
    /// hosts and routers.</summary>
    public int MaxReceiveMessageSize { get => receiveLimit ?? 4 * 1024 * 1024; set => receiveLimit = value; }

    /// <summary>The time limit for one connection attempt. Default: 5 seconds.</summary>
    public TimeSpan ConnectTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a connection with calls may be silent before it is pinged. Infinite disables pings. Default:
    /// 10 seconds; etcd allows a ping every 5 s. Other servers in Go close connections that are pinged more often than
    /// every five minutes, unless they are told otherwise.</summary>
    public TimeSpan KeepAlivePingDelay { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>How long to wait for a ping response before the connection is considered dead. Default: 10 seconds.
    /// </summary>
    public TimeSpan KeepAlivePingTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The proxy for https addresses. Default: none; environment variables are ignored.</summary>
    public IWebProxy? Proxy { get; set; }

    /// <summary>The interceptors that run, in order, for every call, such as for credentials, logs or metrics.
    /// </summary>
    public IReadOnlyList<Interceptor> Interceptors { get; set; } = [];

    /// <summary>A copy with another default of <see cref="MaxReceiveMessageSize"/>.</summary>
    internal HttpChannelOptions WithDefaultReceiveLimit(int bytes)
    {
        var copy = (HttpChannelOptions)MemberwiseClone();
        copy.receiveLimit ??= bytes;
        return copy;
    }
}
