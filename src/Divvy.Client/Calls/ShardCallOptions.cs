using Divvy.Client.Calls.Connections;
using Divvy.Client.Overload;
using Divvy.Client.Routing;
using Microsoft.AspNetCore.Http;

namespace Divvy.Client.Calls;

/// <summary>Options for making and handling calls. A process that does both uses the same options.</summary>
public sealed class ShardCallOptions
{
    private bool isForEntities;

    /// <summary>The time limit for a call, including retries and waiting for an owner. Expiry is detected up to 20 ms
    /// late. Default: 10 seconds.</summary>
    public TimeSpan Deadline { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The fraction of the deadline after which an idempotent attempt is abandoned and retried. Must be above
    /// 0 and at most 1. Allow well more time than the slowest handler needs. Default: 1, which abandons an attempt only
    /// when the owner loses its session.</summary>
    public double AttemptShare { get; set; } = 1;

    /// <summary>The timeout for connecting to an instance. Default: 2 seconds.</summary>
    public TimeSpan ConnectTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>The initial delay between retries. It doubles up to <see cref="RetryMax"/>. A routing table change ends
    /// the delay early. Default: 5 ms.</summary>
    public TimeSpan RetryMin { get; set; } = TimeSpan.FromMilliseconds(5);

    /// <summary>The maximum delay between retries. Default: 250 ms.</summary>
    public TimeSpan RetryMax { get; set; } = TimeSpan.FromMilliseconds(250);

    /// <summary>The maximum size of a request or reply, in bytes. Default: 4 MiB.</summary>
    public int MaxMessageBytes { get; set; } = 4 * 1024 * 1024;

    /// <summary>The maximum number of calls in flight from a caller to one instance. The limit drops while the instance
    /// falls behind. Additional calls wait. Default: 1,024.</summary>
    public int MaxCallsUnderWay { get; set; } = 1_024;

    /// <summary>Whether to lower the concurrency limit for an instance whose responses slow down. Set it to false for
    /// long polling, where latency does not indicate load. Default: true.</summary>
    public bool AdaptsLimit { get; set; } = true;

    /// <summary>The maximum number of calls in progress on an owner, across all connections. Additional calls are
    /// rejected immediately, and their callers retry. Default: 16,384.</summary>
    public int MaxCallsTaken { get; set; } = 16_384;

    /// <summary>The maximum number of callers connected to an owner. Each uses about 100 KB. Default: 4,096.</summary>
    public int MaxConnections { get; set; } = 4_096;

    /// <summary>The serializer for requests and replies. Default: <see cref="JsonCallSerializer"/>.</summary>
    public IShardCallSerializer Serializer { get; set; } = new JsonCallSerializer();

    /// <summary>Modifies the request with which a caller opens a connection, for example to add credentials.</summary>
    public Action<HttpRequestMessage>? PrepareConnection { get; set; }

    /// <summary>Decides whether an owner accepts a peer's connection. Calls bypass the application's middleware.
    /// Default: all instances and routers of the namespace are accepted.</summary>
    public Func<HttpContext, ValueTask<bool>>? AcceptConnection { get; set; }

    /// <summary>The HTTP handler that opens a caller's connections. It must support HTTP/1.1 upgrades, as
    /// <see cref="SocketsHttpHandler"/> does, and is not disposed. Default: the caller creates its own.</summary>
    public HttpMessageHandler? HttpHandler { get; set; }

    internal ConnectionConfig ForConnections() => new(ConnectTimeout, MaxMessageBytes, PrepareConnection, HttpHandler);

    /// <summary>The caller's side of calls to entities. Their owner limits the calls of each key, and one key's
    /// latency says nothing about the others. So they have a lane of their own, whose limit does not adapt.</summary>
    internal ShardCallOptions ForEntities(TimeSpan deadline)
    {
        var own = (ShardCallOptions)MemberwiseClone();
        (own.isForEntities, own.Deadline, own.Serializer) = (true, deadline, new ProtobufCallSerializer());
        (own.AdaptsLimit, own.MaxCallsUnderWay, own.AttemptShare) = (false, MaxCallsTaken, 1);
        return own;
    }

    internal RequestLane LaneOf(ShardRouter router, string address) =>
        isForEntities ? router.LanesTo(address).Entities : router.LanesTo(address).Calls;

    /// <summary>What is wrong, in sentences; empty when all is well.</summary>
    internal IEnumerable<string> Errors()
    {
        var errors = new OptionErrors();
        errors.Check(
            Deadline,
            Deadline > TimeSpan.Zero && Deadline.TotalMilliseconds <= uint.MaxValue,
            "above 0 and below 49 days");
        errors.Positive(ConnectTimeout);
        errors.Positive(RetryMin);
        errors.NotBelow(RetryMax, RetryMin);
        errors.AtLeast(MaxMessageBytes, 1_024);
        errors.Check(AttemptShare, AttemptShare is > 0 and <= 1, "above 0 and at most 1");
        errors.Positive(MaxCallsTaken);
        errors.Positive(MaxConnections);
        errors.Positive(MaxCallsUnderWay);
        return errors;
    }
}
