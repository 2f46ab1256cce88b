using Divvy.Core.Keys;
using Divvy.TestKit.Clusters;

namespace Divvy.Client.Tests.Calls;

/// <summary>A call may change what a gateway keeps (R26).</summary>
public sealed class CallCopiesTests
{
    [Fact]
    public async Task CallAsync_GatewayKeepsAnAnswerForTheKey_TakesItBackFirst()
    {
        await using var cluster = await CallCluster.StartAsync(instances: 1);
        var host = cluster.Instances[0].GetHost();
        var key = cluster.Instances[0].FindOwnedKey();
        var hash = KeyHash.Of(key);
        var known = (await host.Copies.TellAsync("gateway", 0, 0, default))!;
        host.Copies.Grant("gateway", host.FindShard(hash)!.Value, hash, hash, forMs: 60_000).ShouldNotBe(0);

        var call = cluster.Caller.CallAsync<Add, long>(key, new Add(1)).AsTask();
        var news = (await host.Copies.TellAsync("gateway", known.Token, known.Number, default))!;
        news.Recalls.ShouldBe([hash]);
        call.IsCompleted.ShouldBeFalse("the gateway has not said yet that its copy is gone");
        var heard = host.Copies.TellAsync("gateway", known.Token, news.Number, default);

        (await call).ShouldBe(1);
        await heard;
    }
}
