using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Divvy.Store.Failpoints;
using Divvy.Store.Tests.Conformance;

namespace Divvy.Store.Tests;

public sealed class HungDiskTests
{
    [Fact, Trait("Category", "Slow")]
    public async Task Leader_WhoseSyncDoesNotReturn_GivesWaySaysWhyAndReturns()
    {
        using var responds = new ManualResetEventSlim();
        Dictionary<string, FailpointRegistry> points = [];
        await using var cluster = await ServedCluster.StartAsync(change: options => options with
        {
            Failpoints = points[options.Name] = new FailpointRegistry(FailpointEffects.Real with { Sleep = _ => responds.Wait() }),
        });
        var hung = await cluster.LeaderAsync();
        var (name, other) = ($"n{cluster.Members.ToList().IndexOf(hung) + 1}", cluster.Members.First(one => one != hung));
        try
        {
            points[name].SetAll("walBeforeFdatasync=sleep(1)").ShouldBeEmpty();

            await UntilWrittenAsync(other, "first");
            await UntilWrittenAsync(other, "second");

            hung.Store.Members.IsLeader.ShouldBeFalse();
            var renewal = hung.Channel.UnaryAsync(EtcdMethods.LeaseTimeToLive, new LeaseTimeToLiveRequest { ID = 1 }).AsTask();
            (await Should.ThrowAsync<RpcException>(renewal)).Detail.ShouldContain("the disk does not respond");
            using var http = new HttpClient();
            (await (await http.GetAsync($"{hung.Endpoint}/health")).Content.ReadAsStringAsync()).ShouldContain("the disk does not respond");
            (await other.Store.Members.FindDiskProblemsAsync(default)).ShouldHaveSingleItem().ShouldStartWith($"on member {name}, the disk");
        }
        finally
        {
            responds.Set();
        }

        await UntilWrittenAsync(hung, "third");
        (await new Api(hung.Channel).GetAsync("second")).ShouldNotBeNull();
    }

    private static async Task UntilWrittenAsync(StoreHost member, string key)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (true)
        {
            try
            {
                await new Api(member.Channel).PutAsync(key, "");
                return;
            }
            catch (RpcException) when (!limit.IsCancellationRequested)
            {
                await Task.Yield();
            }
        }
    }
}
