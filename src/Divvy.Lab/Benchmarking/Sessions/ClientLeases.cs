using Divvy.Lab.Benchmarking.Channels;
using Divvy.Rpc;

namespace Divvy.Lab.Benchmarking.Sessions;

/// <summary>A lease for each client of a session, revoked when this is disposed.</summary>
internal sealed class ClientLeases(BenchSession session, long[] ids) : IAsyncDisposable
{
    public long this[int client] => ids[client];

    public static async Task<ClientLeases> GrantAsync(
        BenchSession session, int ttlSeconds, CancellationToken cancellationToken)
    {
        var grants = await Task.WhenAll(Enumerable.Range(0, session.Settings.Clients).Select(client =>
            UnaryCall.MakeAsync(
                session.SlotOf(client).Channel, EtcdMethods.LeaseGrant, new() { TTL = ttlSeconds },
                cancellationToken)));
        return new ClientLeases(session, [.. grants.Select(grant => grant.ID)]);
    }

    public Task RenewAsync(CancellationToken cancellationToken) => Task.WhenAll(ids.Select((id, client) =>
        UnaryCall.MakeAsync(
            session.SlotOf(client).Channel, EtcdMethods.LeaseKeepAlive, new() { ID = id }, cancellationToken)));

    public async ValueTask DisposeAsync()
    {
        try
        {
            await Task.WhenAll(ids.Select((id, client) => UnaryCall.MakeAsync(
                session.SlotOf(client).Channel, EtcdMethods.LeaseRevoke, new() { ID = id }, CancellationToken.None)));
        }
        catch (RpcException)
        {
            // They expire, and the load's report is worth more than this error.
        }
    }
}
