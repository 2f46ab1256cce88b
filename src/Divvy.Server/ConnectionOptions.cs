using Divvy.Rpc.Listening;

namespace Divvy.Server;

/// <summary>The gRPC connections of a server, on all its ports.</summary>
public sealed class ConnectionOptions
{
    /// <summary>Kestrel looks at its connections once a second.</summary>
    private static readonly TimeSpan shortest = TimeSpan.FromSeconds(1);

    /// <summary>How long one may be silent before it is pinged; raised to a second. Zero: no pings.</summary>
    public TimeSpan KeepAliveInterval { get; set; } = new RpcListenOptions().KeepAlivePingDelay;

    /// <summary>How long the answer may take before it is closed; raised to a second. Zero: no pings.</summary>
    public TimeSpan KeepAliveTimeout { get; set; } = new RpcListenOptions().KeepAlivePingTimeout;

    /// <summary>Calls at the same time on one.</summary>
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
