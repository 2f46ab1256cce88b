using Divvy.Rpc;
using Divvy.Rpc.Sharding;

namespace Divvy.Coordination.Tests.History;

/// <summary>Traffic reports of the namespace <c>game</c>.</summary>
internal static class Reports
{
    public const string Space = "game";

    public static Traffic Of(uint requests, uint errors = 0, uint unanswered = 0, double ms = 1, string shard = "") => new()
    {
        Shard = shard,
        Errors = errors,
        Unanswered = unanswered,
        FirstBucket = LatencyBuckets.Of((long)(1_000 * ms)),
        Latencies = { requests > 0 ? [requests] : Array.Empty<uint>() },
    };

    /// <summary>One sample, sent as soon as its second is over.</summary>
    public static TrafficReport From(string instance, long second, Traffic total, params Traffic[] shards) => new()
    {
        Namespace = Space,
        Reporter = (ulong)instance.Sum(letter => letter) + 1,
        Instance = instance,
        Now = second + 1,
        Samples = { new TrafficSample { Second = second, Seconds = 1, Total = total, Shards = { shards } } },
    };
}
