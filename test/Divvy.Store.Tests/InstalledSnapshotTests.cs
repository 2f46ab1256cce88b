using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Divvy.Store.Failpoints;
using Divvy.Store.Tests.Conformance;
using Divvy.TestKit;
using Divvy.TestKit.Stores;

namespace Divvy.Store.Tests;

/// <summary>What clients of a member notice when a leader's snapshot replaces its state.</summary>
public sealed class InstalledSnapshotTests
{
    [Fact]
    public async Task Watch_OnTheReplacedState_EndsSoThatItsClientResumes()
    {
        using var watching = new ManualResetEventSlim();
        var failpoints = new FailpointRegistry(FailpointEffects.Real with { Sleep = _ => watching.Wait(Eventually.Patience) });
        await using var cluster = new StoreCluster(change: options => options.Name == "n3"
            ? options with { Failpoints = failpoints }
            : options with { SnapshotBytes = 4096, TrailingEntries = 1 });
        await cluster.ReadyAsync();
        await cluster.StopAsync("n3");
        foreach (var name in new[] { "n1", "n2" })
        {
            var member = new Api(cluster.Channel(name));
            for (var number = 0; number < 20; number++)
                await member.PutAsync("key", new string('x', 1000));
            await member.CallAsync(EtcdMethods.Defragment, new DefragmentRequest());
        }

        // A leader keeps its log for a while if it has offered a snapshot, as it may have at the first start.
        await cluster.StopAsync("n1");
        await cluster.StopAsync("n2");
        cluster.Start("n1");
        cluster.Start("n2");
        await cluster.ReadyAsync();

        new MemberFailpoints(failpoints).BeforeApplySnapshot.TrySet("1*sleep(1)").ShouldBeTrue();
        cluster.Start("n3");
        await using var watch = cluster.Channel("n3").Open(EtcdMethods.Watch);
        await watch.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Api.Bytes("key") } });
        (await watch.ReadAsync())!.Created.ShouldBeTrue();
        watching.Set();

        var end = await Eventually.Failure(watch.ReadAsync(), "the end of the watch");
        end.Detail.ShouldBe("etcdserver: leader changed");
    }
}
