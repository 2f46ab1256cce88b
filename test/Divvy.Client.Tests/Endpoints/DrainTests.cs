using Divvy.Client.Tests.EndToEnd;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;

namespace Divvy.Client.Tests.Endpoints;

/// <summary>The promise to callers that know nothing of shards: a planned move fails none of their requests, and runs each
/// once. Every counter has one caller, who must see it grow by one with each answer.</summary>
public sealed class DrainTests
{
    private const int Callers = 64;
    private const int KeysPerCaller = 8;
    private const int AnswersBetweenSteps = 2_000;

    [Fact]
    [Trait("Category", "Slow")]
    public async Task DrainAndJoin_BehindAPlainLoadBalancer_FailNothingAndRunEachRequestOnce()
    {
        await using var cluster = await ScoreCluster.StartAsync(instances: 3);
        await using var proxy = await RoundRobinProxy.StartAsync(cluster.Instances.Select(app => app.Urls.First()));
        using var client = new HttpClient { BaseAddress = new Uri(proxy.Address) };
        var load = new CounterLoad(
            Callers, key => CounterLoad.AnswerOfAsync(client.PostAsync($"/players/{key}/score", null)), KeysPerCaller);
        await ContinueAsync(load);

        var leaving = cluster.Instances[0];
        (await leaving.GetHost().DrainAsync()).ShouldBeTrue();
        leaving.CountOwned().ShouldBe(0);
        await ContinueAsync(load);
        await leaving.GetHost().StopAsync();
        await ContinueAsync(load);
        proxy.Remove(leaving.Urls.First());
        await leaving.StopAsync();
        await ContinueAsync(load);

        // Called from its first moment on, before it has a session.
        var joining = await cluster.AddInstanceAsync("late");
        proxy.Add(joining.Urls.First());
        await Eventually.Until(() => joining.CountOwned() > 0, "shards at the new instance");
        await ContinueAsync(load);

        (await load.StopAsync()).ShouldBeEmpty();
        load.Answered.ShouldBeGreaterThan(3 * AnswersBetweenSteps);
    }

    private static Task ContinueAsync(CounterLoad load)
    {
        var enough = load.Answered + AnswersBetweenSteps;
        return Eventually.Until(() => load.Answered > enough, "more answers");
    }
}
