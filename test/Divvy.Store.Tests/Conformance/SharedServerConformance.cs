using Divvy.Rpc;
using Divvy.Rpc.Etcd;

namespace Divvy.Store.Tests.Conformance;

/// <summary>Tests that use one server in turn. Each begins without the leases of earlier tests, because their expiry
/// would change the revision or the hash at any moment.</summary>
public abstract class SharedServerConformance(IServer server) : IAsyncLifetime
{
    public async Task InitializeAsync()
    {
        var api = new Api(server.Channel);
        var left = await api.CallAsync(EtcdMethods.LeaseLeases, new LeaseLeasesRequest());
        foreach (var lease in left.Leases)
        {
            try
            {
                await api.CallAsync(EtcdMethods.LeaseRevoke, new LeaseRevokeRequest { ID = lease.ID });
            }
            catch (RpcException failure) when (failure.Code == RpcStatusCode.NotFound)
            {
                // It has just expired.
            }
        }
    }

    public Task DisposeAsync() => Task.CompletedTask;
}
