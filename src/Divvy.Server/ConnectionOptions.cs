using Divvy.Rpc.Listening;

namespace Divvy.Server;

/// <summary>Options for the gRPC connections on all ports of a server.</summary>
public sealed class ConnectionOptions
{
    /// <summary>Kestrel looks at its connections once a second.</summary>
    private static readonly TimeSpan shortest = TimeSpan.FromSeconds(1);

    /// <summary>How long a connection can be idle before it is pinged. Minimum: 1 second. Zero disables pings.
    /// </summary>
    public TimeSpan KeepAliveInterval { get; set; } = new RpcListenOptions().KeepAlivePingDelay;

    /// <summary>How long to wait for a ping response before closing the connection. Minimum: 1 second. Zero disables
    /// pings.</summary>
    public TimeSpan KeepAliveTimeout { get; set; } = new RpcListenOptions().KeepAlivePingTimeout;

    /// <summary>The maximum number of concurrent calls on one connection.</summary>
    public int MaxStreams { get; set; } = new RpcListenOptions().MaxStreamsPerConnection;

    internal RpcListenOptions ApplyTo(RpcListenOptions port)
    {
        var pings = KeepAliveInterval > TimeSpan.Zero && KeepAliveTimeout > TimeSpan.Zero;
        port.KeepAlivePingDelay = pings ? Raised(KeepAliveInterval) : Timeout.InfiniteTimeSpan;
        port.KeepAlivePingTimeout = Raised(KeepAliveTimeout);
        port.MaxStreamsPerConnection = MaxStreams;
        return port;
    }

    private static TimeSpan Raised(TimeSpan time) => time < shortest ? shortest : time;
}
