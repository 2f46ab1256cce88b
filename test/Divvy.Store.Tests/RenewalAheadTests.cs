using System.Collections.Concurrent;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Divvy.Rpc.Threading;
using Divvy.Store.Failpoints;
using Divvy.Store.Tests.Conformance;
using Divvy.TestKit;
using Divvy.TestKit.Stores;

namespace Divvy.Store.Tests;

/// <summary>Renewals at a leader that is held up in applying its log, or in a sync.</summary>
[Trait("Category", "Slow")]
public sealed class RenewalAheadTests : IAsyncLifetime
{
    private const long Ttl = 600;

    private readonly ConcurrentDictionary<string, MemberFailpoints> points = [];
    private readonly TaskCompletionSource held = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private StoreCluster cluster = null!;
    private string leader = "";
    private string follower = "";
    private long lease;

    public async Task InitializeAsync()
    {
        cluster = new StoreCluster(change: options =>
        {
            var failpoints = new FailpointRegistry(FailpointEffects.Real with { Sleep = _ => Hold() });
            points[options.Name] = new MemberFailpoints(failpoints);
            // A long timeout, so that the leader stays although its disk stalls.
            return options with { Failpoints = failpoints, ElectionTimeout = TimeSpan.FromSeconds(2) };
        });
        await cluster.ReadyAsync();
        leader = cluster.Names.Single(name => cluster.Store(name).Members.IsLeader);
        follower = cluster.Names.First(name => name != leader);
        lease = (await new Api(cluster.Channel(leader)).GrantAsync(Ttl)).ID;
    }

    public async Task DisposeAsync()
    {
        released.TrySetResult();
        await cluster.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Renewal_WhileTheLeaderIsHeldUp_DoesNotWaitForIt(bool isInSync)
    {
        (isInSync ? points[leader].BeforeSync : points[leader].BeforeApply).TrySet("1*sleep(1)").ShouldBeTrue();

        // The sync that is held can still be that of the grant. Then the write waits for it, and may time out.
        Task write = new Api(cluster.Channel(follower)).PutAsync("key", "value");
        await held.Task.Within("the leader's stop");

        foreach (var name in new[] { leader, follower })
        {
            (await RenewAsync(name).Within("the renewal")).ShouldBe(Ttl);
            (await RenewBlockingAsync(name, Eventually.Patience)).ShouldBe(TimeSpan.FromSeconds(Ttl));
        }

        released.SetResult();
        await Task.WhenAny(write);
    }

    /// <summary>Others have seen the lease end, and may have given its holder's shards away.</summary>
    [Fact]
    public async Task Renewal_OfALeaseWhoseRevocationTheLeaderHasNotApplied_Fails()
    {
        points[leader].BeforeApply.TrySet("1*sleep(1)").ShouldBeTrue();
        await new Api(cluster.Channel(follower)).CallAsync(EtcdMethods.LeaseRevoke, new LeaseRevokeRequest { ID = lease });
        await held.Task.Within("the leader's stop");

        var renewal = RenewAsync(leader);
        (await RenewBlockingAsync(follower, TimeSpan.FromMilliseconds(500))).ShouldBeNull();
        released.SetResult();

        (await renewal.Within("the renewal")).ShouldBe(0);
    }

    private void Hold()
    {
        held.TrySetResult();
        released.Task.Wait();
    }

    private Task<TimeSpan?> RenewBlockingAsync(string name, TimeSpan timeout) =>
        DedicatedThread.Run("test", () => cluster.Store(name).RenewBlocking(lease, timeout));

    private async Task<long> RenewAsync(string name)
    {
        await using var call = cluster.Channel(name).Open(EtcdMethods.LeaseKeepAlive);
        await call.WriteAsync(new LeaseKeepAliveRequest { ID = lease });
        return (await call.ReadAsync())!.TTL;
    }
}
