using Divvy.Client.Calls;
using Divvy.Client.Tests.EndToEnd;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;

namespace Divvy.Client.Tests.Calls;

/// <summary>Calls while their shards move.</summary>
public sealed class MovingShardTests
{
    [Fact]
    public async Task CallAsync_WhileInstancesComeAndGo_LosesAndDoublesNone()
    {
        await using var cluster = await CallCluster.StartAsync(instances: 3);
        // One outside of the cluster, and one in an instance that stays.
        CounterLoad[] loads = [Load(cluster.Caller)];
        await MoreAsync(loads);
        var leaving = cluster.Instances[0];

        (await leaving.GetHost().DrainAsync()).ShouldBeTrue();
        leaving.CountOwned().ShouldBe(0);
        await MoreAsync(loads);
        await leaving.StopAsync();
        await MoreAsync(loads);
        var joining = await cluster.AddInstanceAsync("joining");
        await Eventually.Until(() => joining.CountOwned() > 0, "shards for the new instance");
        await MoreAsync(loads);

        foreach (var load in loads)
            (await load.StopAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task CallAsync_FromAnInstanceWhoseShardsLeave_LosesAndDoublesNone()
    {
        await using var cluster = await CallCluster.StartAsync(instances: 2);
        var leaving = cluster.Instances[0];
        CounterLoad[] loads = [Load(CallApplication.Caller(leaving))];
        await MoreAsync(loads);

        (await leaving.GetHost().DrainAsync()).ShouldBeTrue();
        await MoreAsync(loads);

        foreach (var load in loads)
            (await load.StopAsync()).ShouldBeEmpty();
    }

    /// <summary>Calls that may not be repeated once they may have run.</summary>
    private static CounterLoad Load(ShardCaller caller) => new(callers: 8, async key => $"{await caller.CallAsync<Add, long>(key, new Add(1))}");

    private static async Task MoreAsync(CounterLoad[] loads)
    {
        foreach (var load in loads)
        {
            var before = load.Answered;
            await Eventually.Until(() => load.Answered > before + 300, "more answers");
        }
    }
}
