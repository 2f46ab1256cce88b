using System.Diagnostics;
using Divvy.Coordination.Layout;
using Divvy.Core.Assignment;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.TestKit;
using Xunit.Abstractions;

namespace Divvy.Client.Tests.EndToEnd;

/// <summary>A hot shard is split and spread under load, and put together again when it has cooled.</summary>
public sealed class HotShardTests(ITestOutputHelper output)
{
    private const int Shards = 12;

    /// <summary>Counters of each shard, and more of the hot one: with them it has five times the mean.</summary>
    private const int Keys = 4;

    private const int HotKeys = 32;

    private static readonly TimeSpan interval = TimeSpan.FromMilliseconds(200);

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Alone")]
    public async Task ShardAtFiveTimesTheMean_IsSplitAndSpreadWithinTenSeconds_AndMergedAfterwards()
    {
        // If the owner's light shards leave before the split, a half can move only in exchange for some of them.
        var config = new NamespaceConfig { Layout = NamespaceLayout.Ranges, Shards = Shards, MergeAfterMs = 2_000, MoveCooldownMs = 2_000 };
        await using var cluster = await CounterCluster.StartAsync(instances: 3, config);
        await Eventually.Until(
            () => cluster.Records.Count(record => record is { Phase: ShardPhase.Stable, Owner: not null }) == Shards,
            "an owner of every shard");
        var usual = new CounterLoad(cluster.Http, Range(Shards).SelectMany(shard => KeysOf(shard, "usual", Keys)), interval);
        await Eventually.Until(() => usual.Answered > 300, "the usual load");

        var watch = Stopwatch.StartNew();
        var hot = new CounterLoad(cluster.Http, KeysOf(5, "hot", HotKeys), interval);
        await Eventually.Until(() => cluster.Records.Count > Shards, "the hot shard in parts");
        output.WriteLine($"split after {watch.Elapsed.TotalSeconds:0.0} s");
        await Eventually.Until(() => OwnersOf(cluster, 5).Count > 1, "the hot shard at several instances");
        var hotRequests = hot.Answered;
        output.WriteLine($"split and spread after {watch.Elapsed.TotalSeconds:0.0} s");
        foreach (var record in cluster.Records)
            output.WriteLine($"{record.Shard} {record.Range} {record.Owner} {record.Reason}");
        // The planner can react only to requests that arrive, and a busy machine sends fewer. So they measure the time.
        (interval * hotRequests / HotKeys).ShouldBeLessThan(TimeSpan.FromSeconds(10));

        (await hot.StopAsync()).ShouldBeEmpty();
        await Eventually.Until(
            () => cluster.Records.Count == Shards && cluster.Records.All(record => record.Phase == ShardPhase.Stable),
            "as many shards as at first");
        output.WriteLine($"merged after {watch.Elapsed.TotalSeconds:0.0} s");
        var before = usual.Answered;
        await Eventually.Until(() => usual.Answered > before + 100, "more answers");
        (await usual.StopAsync()).ShouldBeEmpty();
        HashRange.Full.IsPartitionedBy([.. cluster.Records.Select(record => record.Range)]).ShouldBeTrue();
    }

    private static IEnumerable<int> Range(int count) => Enumerable.Range(0, count);

    private static IEnumerable<string> KeysOf(int shard, string name, int count) => Range(int.MaxValue)
        .Select(number => $"{name}-{number}")
        .Where(key => HashRange.Equal(shard, Shards).Contains(KeyHash.Of(key))).Take(count);

    /// <summary>Who serves what was one shard.</summary>
    private static HashSet<SessionRef> OwnersOf(CounterCluster cluster, int shard) =>
    [
        .. cluster.Records.Where(record => record.Phase == ShardPhase.Stable && record.Owner is not null
                && record.Range.Overlaps(HashRange.Equal(shard, Shards)))
            .Select(record => record.Owner!.Value),
    ];
}
