using Divvy.TestKit.Clusters;

namespace Divvy.Client.Tests.Calls;

/// <summary>Calls over real connections.</summary>
public sealed class ShardCallerTests
{
    [Fact]
    public async Task CallAsync_FromAnywhere_ReachesTheOwnerOfTheKey()
    {
        await using var cluster = await CallCluster.StartAsync(instances: 2);
        cluster.Work = (shard, work, _) => new($"{work.What} {shard.Key} {shard.Generation}");
        foreach (var owner in cluster.Instances)
        {
            var key = owner.FindOwnedKey();
            (await cluster.Caller.CallAsync<Add, long>(key, new Add(1))).ShouldBe(1);
            for (var i = 0; i < cluster.Instances.Count; i++)
                (await CallApplication.Caller(cluster.Instances[i]).CallAsync<Add, long>(key, new Add(1))).ShouldBe(i + 2);
            (await cluster.Caller.CallAsync<Work, string>(key, new Work("hello"))).ShouldStartWith($"hello {key} ");
        }
    }

    /// <summary>A handler at one instance asks the other, whose handler asks the first shard: that one must not wait for
    /// itself.</summary>
    [Fact]
    public async Task CallAsync_FromHandlerToHandlerAndBack_IsAnswered()
    {
        await using var cluster = await CallCluster.StartAsync(instances: 2);
        var keys = cluster.Instances.Select(TestInstance.FindOwnedKey).ToList();
        cluster.Work = async (shard, work, cancellationToken) =>
        {
            var here = keys.IndexOf(shard.Key!);
            return work.Size == 0
                ? shard.Key!
                : shard.Key + " " + await CallApplication.Caller(cluster.Instances[here])
                    .CallAsync<Work, string>(keys[1 - here], new Work("x", work.Size - 1), cancellationToken);
        };
        (await cluster.Caller.CallAsync<Work, string>(keys[0], new Work("x", 2)))
            .ShouldBe($"{keys[0]} {keys[1]} {keys[0]}");
    }
}
