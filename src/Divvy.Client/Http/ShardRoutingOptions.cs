namespace Divvy.Client.Http;

/// <summary>Options for routing an HttpClient's requests to shards.</summary>
public sealed class ShardRoutingOptions
{
    /// <summary>The placeholder host name that is replaced with the shard owner's address. Example:
    /// <c>http://shards/orders/7</c>. Requests to other hosts without a key or shard are sent unchanged.</summary>
    public string Host { get; set; } = "shards";

    /// <summary>The time limit for a request, including retries and waiting for an owner.
    /// Default: 10 seconds.</summary>
    public TimeSpan Deadline { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The fraction of the deadline after which an idempotent attempt is abandoned and retried. Must be above
    /// 0 and at most 1. Allow well more time than the slowest handler needs. Default: 1, which abandons an attempt only
    /// when the owner loses its session.</summary>
    public double AttemptShare { get; set; } = 1;

    /// <summary>The maximum number of attempts per request. It stops routing loops between instances. Default: 64,
    /// about as many as the retry delays allow within the default deadline.</summary>
    public int MaxAttempts { get; set; } = 64;

    /// <summary>The initial delay between retries. It doubles up to <see cref="RetryMax"/>. A routing table change ends
    /// the delay early. Default: 5 ms.</summary>
    public TimeSpan RetryMin { get; set; } = TimeSpan.FromMilliseconds(5);

    /// <summary>The maximum delay between retries. Default: 250 ms.</summary>
    public TimeSpan RetryMax { get; set; } = TimeSpan.FromMilliseconds(250);

    /// <summary>The maximum number of requests in flight from this process to one instance. Each uses a connection. The
    /// limit drops while the instance falls behind. Additional requests wait. Default: 1,024.</summary>
    public int MaxRequestsPerInstance { get; set; } = 1_024;

    /// <summary>Whether to lower the concurrency limit for an instance whose responses slow down. Set it to false for
    /// long polling, where latency does not indicate load. Default: true.</summary>
    public bool AdaptsLimit { get; set; } = true;

    /// <summary>The maximum size of a request body that is buffered for retries. Requests with a larger body, or one of
    /// unknown length, are retried only if nothing was sent. Default: 1 MiB.</summary>
    public long MaxBufferedBytes { get; set; } = 1024 * 1024;

    /// <summary>Whether small requests to an instance share one connection, which is faster. They are not
    /// counted in HttpClient's metrics, and the client neither follows redirects nor keeps cookies. Requires
    /// <c>AddShardRouting</c>. Default: false.</summary>
    public bool Multiplex { get; set; }
}
