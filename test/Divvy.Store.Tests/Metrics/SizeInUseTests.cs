using Divvy.Rpc;
using Divvy.Rpc.Etcd;

namespace Divvy.Store.Tests.Metrics;

public sealed class SizeInUseTests
{
    [Fact]
    public async Task Status_OneKeyWrittenOften_CountsItsHistory()
    {
        await using var store = new ClockedStore(new EmbeddedStoreOptions());
        for (var version = 0; version < 100; version++)
            await store.Client.PutAsync("a", new string('x', 1000));

        var status = await store.Client.CallAsync(EtcdMethods.Status, new StatusRequest());

        status.DbSizeInUse.ShouldBeInRange(100_000, status.DbSize);
    }
}
