using Divvy.Client.Etcd;
using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Divvy.TestKit;

namespace Divvy.Client.Tests.Etcd;

public sealed class StoppedStoreTests
{
    [Fact]
    public async Task Campaign_EveryAttemptFailsAtOnce_GivesUp()
    {
        var (time, attempts) = (new ManualTimeProvider(), 0);
        var store = new RpcServices().Unary(EtcdMethods.Txn, (_, _) => throw new RpcException(
            ++attempts < 100 ? RpcStatusCode.Unavailable : RpcStatusCode.InvalidArgument, "etcdserver: server stopped"));
        await using var client = EtcdClient.InProcess(new InProcessChannel(store, time), timeProvider: time);

        await Should.ThrowAsync<EtcdException>(new LeaderElection(client, "/leaders").CampaignAsync(default, 1));

        attempts.ShouldBeLessThan(100);
    }
}
