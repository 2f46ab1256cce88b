using System.CommandLine;
using Divvy.Lab.Benchmarking.Loads;
using Divvy.Lab.Benchmarking.Sessions;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Google.Protobuf;

namespace Divvy.Lab.Benchmarking;

/// <summary><c>divvy bench lease-keepalive</c>: each client has a lease and renews it over and over, one stream a
/// renewal, as <c>KeepAliveOnce</c> of etcd's client does.</summary>
internal static class LeaseKeepAliveBench
{
    /// <summary>As in etcd's tool.</summary>
    private const int TtlSeconds = 100;

    public static Command Create(BenchRunner runner)
    {
        var total = LoadOptions.Total("Renewals.");
        var command = new Command(
            "lease-keepalive", $"Renew leases of {TtlSeconds} s, one per client, then revoke them.") { total };
        runner.Attach(command, parsed => async (session, stop) =>
        {
            await using var leases = await ClientLeases.GrantAsync(session, TtlSeconds, stop);
            var operation = new LoadOperation(
                EtcdMethods.LeaseKeepAlive.Path,
                client => new FixedMessage(new LeaseKeepAliveRequest { ID = leases[client] }.ToByteArray()));
            return [await session.LoadAsync("Lease keep-alive", operation, parsed.GetValue(total), rate: 0, stop)];
        });
        return command;
    }
}
