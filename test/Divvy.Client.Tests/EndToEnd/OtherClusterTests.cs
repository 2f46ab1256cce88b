using System.Net;
using Divvy.Client.Calls;
using Divvy.Client.Http;
using Divvy.Client.Routing;
using Divvy.Client.Tests.Calls;
using Divvy.Client.Tests.Endpoints;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;

namespace Divvy.Client.Tests.EndToEnd;

/// <summary>The address of an owner leads to a serving instance of another cluster with the same namespace, as after the
/// owner died and its address was given away.</summary>
[Trait("Category", "Slow")]
public sealed class OtherClusterTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(3);

    [Fact]
    public async Task Requests_ForwardedOrRouted_AreRejectedThere()
    {
        await using var other = await ScoreCluster.StartAsync(1);
        await using var own = await ScoreCluster.StartAsync(0);
        await using var owner = await StartOwnerAsync(own, other.Instances[0]);
        await using var forwarder = await ScoreApplication.StartAsync("forwarder", own.Address, configure: options =>
            (options.ForwardTimeout, options.DrainTimeout) = (Deadline, Deadline));
        await own.SettledAsync([owner, forwarder]);
        var key = owner.FindOwnedKey();
        using var plain = new HttpClient();
        var router = await RouterAsync(own);
        using var routed = new HttpClient(
            new ShardRoutingHandler(router, new ShardRoutingOptions { MaxAttempts = 1 }) { InnerHandler = new SocketsHttpHandler() });
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://shards/players/{key}/score").SetShardKey(key);

        using var forwarded = await plain.PostAsync($"{forwarder.Urls.First()}/players/{key}/score", null);
        using var direct = await routed.SendAsync(request);

        forwarded.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        direct.StatusCode.ShouldBe(HttpStatusCode.MisdirectedRequest);
        (await direct.Content.ReadAsStringAsync()).ShouldContain("another cluster");
        using var first = await plain.PostAsync($"{other.Instances[0].Urls.First()}/players/{key}/score", null);
        (await first.Content.ReadAsStringAsync()).ShouldBe("1", "nothing ran there before");
        owner.GetHost().Kill();
        forwarder.GetHost().Kill();
    }

    [Fact]
    public async Task TypedCall_IsRejectedThere()
    {
        await using var other = await CallCluster.StartAsync(1);
        await using var own = await ScoreCluster.StartAsync(0);
        await using var owner = await StartOwnerAsync(own, other.Instances[0]);
        await own.SettledAsync([owner]);
        var router = await RouterAsync(own);
        using var caller = new ShardCaller(router, new ShardCallOptions { Deadline = Deadline });

        var failure = await Should.ThrowAsync<ShardCallException>(caller.CallAsync<Add, long>("key", new Add(1)).AsTask());

        failure.Message.ShouldContain("another cluster");
        (await other.Caller.CallAsync<Add, long>("key", new Add(1))).ShouldBe(1, "nothing ran there before");
        owner.GetHost().Kill();
    }

    private static Task<WebApplication> StartOwnerAsync(ScoreCluster own, WebApplication atItsAddress) =>
        ScoreApplication.StartAsync("owner", own.Address, configure: options => options.Address = new Uri(atItsAddress.Urls.First()));

    private static async Task<ShardRouter> RouterAsync(ScoreCluster own)
    {
        var router = own.StartRouter();
        await Eventually.Within(router.WaitForTableAsync(), "the routing table");
        return router;
    }
}
