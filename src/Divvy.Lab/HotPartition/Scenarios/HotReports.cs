using Divvy.Lab.Experiments;
using Divvy.Lab.HotPartition.Shards;
using Divvy.Lab.Load.Profiles;

namespace Divvy.Lab.HotPartition.Scenarios;

/// <summary>What the reports of all loads have in common.</summary>
internal static class HotReports
{
    /// <summary>The limits of the load's profile, and its numbers.</summary>
    public static void Add(this ScenarioReport report, ProfileReport load, Baseline baseline)
    {
        report.CompareWith(baseline);
        foreach (var limit in load.Limits)
            report.Add(limit.UnlessOverloaded());
        var all = load.Overall;
        report.Fact($"{all.Count} requests, {load.ErrorRate:P1} failed, {load.CacheHitRate:P1} from memory;"
            + $" p50 {all.P50Ms:0.#} ms, p95 {all.P95Ms:0.#} ms, p99 {all.P99Ms:0.#} ms");
    }

    /// <summary>What each shard was asked for.</summary>
    public static void Add(this ScenarioReport report, IReadOnlyList<ShardStats> shards)
    {
        var total = Math.Max(1, shards.Sum(shard => shard.TotalAccesses));
        foreach (var shard in shards)
        {
            var hot = string.Join(", ", shard.HotKeys.Select(key => $"{key.Key} ({key.Ratio:P0})"));
            var share = (double)shard.TotalAccesses / total;
            report.Fact($"shard {shard.ShardId}: {shard.TotalAccesses} requests, {share:P0}"
                + (hot.Length > 0 ? $"; hot: {hot}" : ""));
        }
    }
}
