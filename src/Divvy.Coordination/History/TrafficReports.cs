using Divvy.Coordination.Layout;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;

namespace Divvy.Coordination.History;

/// <summary>Validates traffic reports. Pure.</summary>
internal static class TrafficReports
{
    public const int MaxSamples = 600;
    public const int MaxShards = 64;
    public const int MaxSampleSeconds = 10;
    public const int MaxVersionLength = 200;

    /// <summary>Returns what is wrong with a report, or null if it is valid.</summary>
    public static string? FindFault(TrafficReport report) =>
        report.Instance.Length > 0 && !StoreLayout.IsName(report.Instance) ? "its instance has no valid name"
        : report.Version.Length > MaxVersionLength ? $"its version is longer than {MaxVersionLength} characters"
        : report.Now is < 0 or > int.MaxValue || report.Origin is < 0 or > uint.MaxValue ? "its time is out of range"
        : report.Samples.Count > MaxSamples ? $"it has more than {MaxSamples} samples"
        : report.Samples.Select(sample => FindFault(sample, report.Now)).FirstOrDefault(fault => fault is not null);

    private static string? FindFault(TrafficSample sample, long now) =>
        sample.Second < 0 || sample.Second > now || sample.Seconds is < 1 or > MaxSampleSeconds
            ? "the time of a sample is out of range"
        : sample.Total is null ? "a sample has no total"
        : sample.Shards.Count > MaxShards ? $"a sample has more than {MaxShards} shards"
        : !sample.Shards.All(shard => StoreLayout.IsName(shard.Shard)) ? "a shard has no valid name"
        : !HasValidBuckets(sample.Total) || !sample.Shards.All(HasValidBuckets) ? "a latency bucket is out of range"
        : null;

    private static bool HasValidBuckets(Traffic traffic) =>
        traffic.FirstBucket >= 0 && traffic.FirstBucket <= LatencyBuckets.Count - traffic.Latencies.Count;
}
