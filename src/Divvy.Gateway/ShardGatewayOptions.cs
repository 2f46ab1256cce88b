namespace Divvy.Gateway;

/// <summary>Options for a gateway, bound to the <c>Divvy:Gateway</c> configuration section.</summary>
public sealed class ShardGatewayOptions
{
    /// <summary>Specifies which reads are served from the cache. Default: reads of hot keys.</summary>
    public CacheMode Cache { get; set; } = CacheMode.Auto;

    /// <summary>How long a response is cached, unless its headers specify less. Writes and shard moves invalidate it
    /// immediately. Changes that bypass the owner are visible after this time. Default: 1 second.</summary>
    public TimeSpan CacheTtl { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>The maximum number of cached responses. Default: 10,000.</summary>
    public int CacheEntries { get; set; } = 10_000;

    /// <summary>The maximum memory for cached responses, in bytes. Default: 64 MiB.</summary>
    public long CacheBytes { get; set; } = 64L << 20;

    /// <summary>The maximum size of a cached response. Larger ones are forwarded but not cached.
    /// Default: 1 MiB.</summary>
    public int MaxAnswerBytes { get; set; } = 1 << 20;

    /// <summary>The maximum requests per second for one hot key that reach its owner. Additional requests are rejected
    /// with 429. Cache hits do not count. Default: no limit.</summary>
    public double? KeyLimit { get; set; }

    /// <summary>The time limit for a response to start, including waiting for an owner. Default: 10 seconds.</summary>
    public TimeSpan Deadline { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The maximum number of connections to one instance. Additional requests wait. Default: 256.</summary>
    public int MaxConnectionsPerInstance { get; set; } = 256;

    /// <summary>The maximum number of in-flight and queued requests for one instance. Additional requests get 503
    /// immediately, so that an unresponsive instance does not delay other traffic. Default: 1,024.</summary>
    public int MaxRequestsPerInstance { get; set; } = 1_024;
}
