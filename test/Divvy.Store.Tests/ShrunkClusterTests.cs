using Divvy.Rpc;
using Divvy.Rpc.Etcd;

namespace Divvy.Store.Tests;

public sealed class ShrunkClusterTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task Restart_RightAfterTheOtherVoterWasRemoved_LeadsAlone()
    {
        List<EmbeddedStoreOptions> settings = [];
        await using var cluster = await ServedCluster.StartAsync(2, options =>
        {
            // No pause of a busy machine shall change the leader before the removal.
            settings.Add(options with { ElectionTimeout = TimeSpan.FromSeconds(3) });
            return settings[^1];
        });
        var kept = await cluster.LeaderAsync() == cluster.Members[0] ? 0 : 1;
        var (leader, other) = (cluster.Members[kept], cluster.Members[1 - kept]);

        await leader.Channel.UnaryAsync(EtcdMethods.MemberRemove, new MemberRemoveRequest { ID = other.Store.MemberId });
        await cluster.StopAsync(leader);
        await cluster.StopAsync(other);

        await using var again = await StoreHost.StartAsync(settings[kept]);
        await again.Store.Ready.WaitAsync(TimeSpan.FromSeconds(30));
    }
}
