namespace Divvy.Gateway.Admin;

/// <summary>The current status of a gateway.</summary>
/// <param name="Namespace">The sharded service behind the gateway.</param>
/// <param name="Cache">The status of the cache.</param>
/// <param name="HotKeys">The hot keys, most requested first.</param>
/// <param name="Shards">The request rate for each shard, and how much of it reaches the owner.</param>
public sealed record GatewayView(
    string Namespace, CacheView Cache, IReadOnlyList<HotKeyView> HotKeys, IReadOnlyList<ShardTrafficView> Shards);

/// <summary>The cache of a gateway.</summary>
/// <param name="Mode"><c>auto</c>, <c>on</c> or <c>off</c>.</param>
/// <param name="TtlSeconds">How long a response is cached, unless its headers specify less.</param>
/// <param name="Answers">The number of cached responses.</param>
/// <param name="Bytes">The memory that they use.</param>
public sealed record CacheView(string Mode, double TtlSeconds, int Answers, long Bytes);

/// <summary>A hot key and its mitigation.</summary>
/// <param name="Key">The key.</param>
/// <param name="Shard">Its shard.</param>
/// <param name="PerSecond">Its requests per second.</param>
/// <param name="Share">Its fraction of the shard's requests, from 0 to 1.</param>
/// <param name="Reason">Why it counts as hot and, if most of its reads cannot share a response, why not.</param>
/// <param name="Since">When it became hot.</param>
/// <param name="Mitigation"><c>cache</c>: reads are served from the cache; <c>replicas</c>: reads are spread over the
/// owner and standbys; <c>none</c>: disabled by an operator or the cache mode; <c>writes</c>: nearly all requests are
/// writes, which only the owner can handle; <c>uncacheable</c>: most reads cannot share a response.</param>
/// <param name="PredictedLoad">The requests per second that are expected to reach the owner.</param>
/// <param name="MeasuredLoad">The average requests per second that reached the owner since it became hot.</param>
public sealed record HotKeyView(
    string Key,
    string Shard,
    double PerSecond,
    double Share,
    string Reason,
    DateTimeOffset Since,
    string Mitigation,
    double PredictedLoad,
    double MeasuredLoad);

/// <summary>The request rates of one shard.</summary>
/// <param name="Shard">The shard.</param>
/// <param name="Owner">The owner, or null if there is none.</param>
/// <param name="Demand">The requests per second that the gateway received.</param>
/// <param name="Load">The requests per second that reached the owner.</param>
public sealed record ShardTrafficView(string Shard, string? Owner, double Demand, double Load);

/// <summary>A change to the cache settings. Null values leave a setting unchanged.</summary>
/// <param name="Mode"><c>auto</c>, <c>on</c> or <c>off</c>.</param>
/// <param name="TtlSeconds">Above 0.</param>
public sealed record CacheChange(string? Mode, double? TtlSeconds);
