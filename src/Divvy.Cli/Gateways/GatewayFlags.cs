using System.CommandLine;
using Divvy.Commands.Parsing;
using Divvy.Gateway;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Divvy.Cli.Gateways;

/// <summary>The flags of <c>divvy gateway</c> for its cache and its limits.</summary>
internal sealed class GatewayFlags
{
    private static readonly ShardGatewayOptions Defaults = new();
    private static readonly MinDataRate DefaultBodyRate = new KestrelServerLimits().MinRequestBodyDataRate!;

    private readonly Option<CacheMode> cache = TypedOption.Value(
        "--cache", CacheMode.Auto, "auto|on|off", "Which reads are cached: auto (hot keys), on (all) or off (none).");
    private readonly Option<Duration> cacheTtl = TypedOption.Duration(
        "--cache-ttl", Duration.Seconds(1), "How long a response is cached, unless its headers specify otherwise.");
    private readonly Option<int> cacheEntries = TypedOption.Number(
        "--cache-entries", 10_000, 1, 10_000_000, "The maximum number of cached responses.");
    private readonly Option<long> cacheBytes = TypedOption.Bytes(
        "--cache-bytes", 64L << 20, "The maximum size of the cache.");
    private readonly Option<Duration> deadline = TypedOption.Duration(
        "--deadline", Duration.Seconds(10), "How long a request may take to reach an owner.");
    private readonly Option<Duration?> responseTimeout = TypedOption.OptionalDuration(
        "--response-timeout", "How long an owner may take to start a response. Default: --deadline if set, or 100s.");
    private readonly Option<int?> keyLimit = TypedOption.OptionalNumber(
        "--key-limit", 1, int.MaxValue, "The maximum requests per second for one hot key that reach its owner.");
    private readonly Option<int> maxRequests = TypedOption.Number(
        "--max-requests", Defaults.MaxRequestsPerInstance, 1, int.MaxValue,
        "The maximum number of requests that wait for a response from one instance. Streams do not count.");
    private readonly Option<int> maxHeaderBytes = TypedOption.Number(
        "--max-header-bytes", Defaults.MaxHeaderBytes, 1 << 10, 1 << 20,
        "The maximum size of a URL, and of the headers of a request or a response.");
    private readonly Option<int> maxHeaderCount = TypedOption.Number(
        "--max-header-count", Defaults.MaxHeaderCount, 1, 100_000, "The maximum number of headers in a request.");
    private readonly Option<int> minBodyRate = TypedOption.Number(
        "--min-body-rate", (int)DefaultBodyRate.BytesPerSecond, 0, int.MaxValue,
        "The minimum bytes per second of a request body with a length of up to 1 MiB. 0 means no limit.");

    public IEnumerable<Option> All =>
    [
        cache, cacheTtl, cacheEntries, cacheBytes, deadline, responseTimeout, keyLimit, maxRequests, maxHeaderBytes,
        maxHeaderCount, minBodyRate,
    ];

    /// <summary>Only the flags that were given override the configuration.</summary>
    public void Read(ParseResult parsed, ShardGatewayOptions options)
    {
        IfGiven(cache, value => options.Cache = value);
        IfGiven(cacheTtl, value => options.CacheTtl = value.Value);
        IfGiven(cacheEntries, value => options.CacheEntries = value);
        IfGiven(cacheBytes, value => options.CacheBytes = value);
        IfGiven(deadline, value => options.Deadline = value.Value);
        IfGiven(responseTimeout, value => options.ResponseTimeout = value?.Value);
        IfGiven(keyLimit, value => options.KeyLimit = value);
        IfGiven(maxHeaderBytes, value => options.MaxHeaderBytes = value);
        IfGiven(maxHeaderCount, value => options.MaxHeaderCount = value);
        IfGiven(maxRequests, value =>
        {
            options.MaxRequestsPerInstance = value;
            options.MaxConnectionsPerInstance = Math.Min(options.MaxConnectionsPerInstance, value);
        });

        void IfGiven<T>(Option<T> flag, Action<T> set)
        {
            if (parsed.GetResult(flag) is { Implicit: false })
                set(parsed.GetValue(flag)!);
        }
    }

    public void Read(ParseResult parsed, KestrelServerLimits limits)
    {
        var rate = parsed.GetValue(minBodyRate);
        limits.MinRequestBodyDataRate = rate == 0 ? null : new MinDataRate(rate, DefaultBodyRate.GracePeriod);
    }
}
