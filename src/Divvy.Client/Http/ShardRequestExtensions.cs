using Divvy.Core.Identity;

namespace Divvy.Client.Http;

/// <summary>Extension methods that control how <see cref="ShardRoutingHandler"/> routes a request.</summary>
public static class ShardRequestExtensions
{
    private static readonly HttpRequestOptionsKey<string> KeyOption = new("Divvy.Key");
    private static readonly HttpRequestOptionsKey<ShardId> ShardOption = new("Divvy.Shard");
    private static readonly HttpRequestOptionsKey<bool> IdempotentOption = new("Divvy.Retryable");
    private static readonly HttpRequestOptionsKey<TimeSpan> DeadlineOption = new("Divvy.Deadline");
    private static readonly HttpRequestOptionsKey<object> OriginOption = new("Divvy.Origin");
    private static readonly HttpRequestOptionsKey<bool> MultiplexOption = new("Divvy.Multiplex");

    /// <summary>Routes the request to the shard that covers this key. Equivalent to setting the
    /// <see cref="ShardHeaders.Key"/> header.</summary>
    public static HttpRequestMessage SetShardKey(this HttpRequestMessage request, string key)
    {
        ArgumentNullException.ThrowIfNull(request);
        ArgumentNullException.ThrowIfNull(key);
        request.Options.Set(KeyOption, key);
        return request;
    }

    /// <summary>Routes the request to this shard, regardless of its key.</summary>
    public static HttpRequestMessage SetShard(this HttpRequestMessage request, ShardId shard)
    {
        ArgumentNullException.ThrowIfNull(request);
        request.Options.Set(ShardOption, shard);
        return request;
    }

    /// <summary>Marks the request as idempotent, so that it can be retried even if it may have been executed. GET,
    /// HEAD, PUT, DELETE, OPTIONS and TRACE requests are always treated as idempotent.</summary>
    public static HttpRequestMessage MarkIdempotent(this HttpRequestMessage request)
    {
        ArgumentNullException.ThrowIfNull(request);
        request.Options.Set(IdempotentOption, true);
        return request;
    }

    /// <summary>The former name of <see cref="MarkIdempotent"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static HttpRequestMessage MarkRetryable(this HttpRequestMessage request) => request.MarkIdempotent();

    /// <summary>Sets the time limit for all attempts, overriding <see cref="ShardRoutingOptions.Deadline"/>.</summary>
    public static HttpRequestMessage SetShardDeadline(this HttpRequestMessage request, TimeSpan deadline)
    {
        ArgumentNullException.ThrowIfNull(request);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(deadline, TimeSpan.Zero);
        request.Options.Set(DeadlineOption, deadline);
        return request;
    }

    /// <summary>Sets <see cref="ShardHeaders.Origin"/>, if the router's credential allows it. Unlike a header, this
    /// cannot have been copied from a caller's request. It is formatted only if the request is sent.</summary>
    internal static void SetOrigin(this HttpRequestMessage request, object origin) =>
        request.Options.Set(OriginOption, origin);

    internal static string? Origin(this HttpRequestMessage request) =>
        request.Options.TryGetValue(OriginOption, out var origin) ? origin.ToString() : null;

    /// <summary>Says that the request is addressed to an instance. No other host may be asked for a tunnel, which
    /// would show it the router's credential.</summary>
    internal static void Multiplex(this HttpRequestMessage request) => request.Options.Set(MultiplexOption, true);

    internal static bool IsMultiplexed(this HttpRequestMessage request) =>
        request.Options.TryGetValue(MultiplexOption, out _);

    internal static string? ShardKey(this HttpRequestMessage request) =>
        request.Options.TryGetValue(KeyOption, out var key) ? key : null;

    internal static ShardId? Shard(this HttpRequestMessage request) =>
        request.Options.TryGetValue(ShardOption, out var shard) ? shard : null;

    internal static bool IsMarkedIdempotent(this HttpRequestMessage request) =>
        request.Options.TryGetValue(IdempotentOption, out var isMarked) && isMarked;

    internal static TimeSpan? ShardDeadline(this HttpRequestMessage request) =>
        request.Options.TryGetValue(DeadlineOption, out var deadline) ? deadline : null;
}
