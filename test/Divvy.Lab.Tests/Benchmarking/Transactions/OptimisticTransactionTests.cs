using Divvy.Lab.Benchmarking.Channels;
using Divvy.Lab.Benchmarking.Sessions;
using Divvy.Lab.Benchmarking.Transactions;
using Divvy.Rpc;
using Divvy.TestKit.Etcd;
using Google.Protobuf;

namespace Divvy.Lab.Tests.Benchmarking.Transactions;

public sealed class OptimisticTransactionTests
{
    [EtcdFact]
    public async Task Appends_OfManyClients_AreAllKeptByEachIsolationAndEachLock()
    {
        await using var etcd = await EtcdProcess.StartNewAsync();
        await using var session = await BenchSession.OpenAsync(new() { Endpoints = [new Uri(etcd.Endpoint)], Clients = 6 }, default);
        await using var leases = await ClientLeases.GrantAsync(session, 600, default);
        (Isolation, Func<CallChannel, long, Func<Task>, Task>)[] ways =
        [
            (Isolation.RepeatableReads, Unlocked), (Isolation.Serializable, Unlocked), (Isolation.Snapshot, Unlocked),
            (Isolation.ReadCommitted, LeaseLock.ByClientAsync), (Isolation.ReadCommitted, LeaseLock.ByServerAsync),
        ];
        var lengths = new List<int>();

        foreach (var (isolation, hold) in ways)
        {
            ByteString[] keys = [ByteString.CopyFromUtf8($"{lengths.Count}"), ByteString.CopyFromUtf8("only read")];
            var append = new OptimisticTransaction(isolation, writes: 1, old => ByteString.CopyFrom(new byte[old.Length + 1]));
            await session.LoadAsync("", (channel, client) => hold(channel, leases[client], () => append.RunAsync(channel, keys)), 30, 0, default);
            lengths.Add((await UnaryCall.MakeAsync(session.Any, EtcdMethods.Range, new() { Key = keys[0] }, default)).Kvs[0].Value.Length);
        }

        lengths.ShouldBe([30, 30, 30, 30, 30]);
        (await etcd.ControlAsync("get", "", "--prefix", "--write-out=json")).ShouldContain("\"count\":5");

        static Task Unlocked(CallChannel channel, long lease, Func<Task> work) => work();
    }
}
