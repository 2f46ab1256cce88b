namespace Divvy.Gateway;

/// <summary>Options for a gateway, bound to the <c>Divvy:Gateway</c> configuration section.</summary>
public sealed class ShardGatewayOptions
{
    private TimeSpan? deadline;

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

    /// <summary>The time limit for reaching an owner, including retries and waiting while a shard has none. If set, it
    /// is also the default of <see cref="ResponseTimeout"/>. Default: 10 seconds.</summary>
    public TimeSpan Deadline
    {
        get => deadline ?? TimeSpan.FromSeconds(10);
        set => deadline = value;
    }

    /// <summary>How long an owner can be silent before its response starts. It does not apply to gRPC calls, or while
    /// the gateway waits for the caller's body. Default: <see cref="Deadline"/> if that is set, otherwise 100 seconds.
    /// </summary>
    public TimeSpan? ResponseTimeout { get; set; }

    /// <summary>The size of the pool of connections to one instance for reads without a body. Streams and additional
    /// requests use other connections. Default: 256.</summary>
    public int MaxConnectionsPerInstance { get; set; } = 256;

    /// <summary>The maximum number of requests that wait for a response from one instance. Additional requests get 503
    /// immediately, so that an unresponsive instance does not delay other traffic. Streams, uploads and gRPC calls do
    /// not count. Default: 1,024.</summary>
    public int MaxRequestsPerInstance { get; set; } = 1_024;

    /// <summary>The maximum size of a request's URL, of its headers, and of a response's headers, from 1 KiB to 1 MiB.
    /// It replaces Kestrel's default limits for the whole application. Default: 256 KiB.</summary>
    public int MaxHeaderBytes { get; set; } = 256 << 10;

    /// <summary>The maximum number of headers in a request. It replaces Kestrel's default limit for the whole
    /// application. Default: 1,000.</summary>
    public int MaxHeaderCount { get; set; } = 1_000;

    internal TimeSpan EffectiveResponseTimeout => ResponseTimeout ?? deadline ?? TimeSpan.FromSeconds(100);
}
