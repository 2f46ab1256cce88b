using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Divvy.Store.Tests.Conformance;

namespace Divvy.Store.Tests;

public sealed class DirectWriterTests
{
    [Fact]
    public async Task Write_IsReadByClients_FromTheProposersArray()
    {
        await using var store = new ClockedStore(new());
        var write = Create("a");

        var revision = await store.WriteDirectlyAsync(write);

        var stored = (await store.Client.GetAsync("a")).ShouldNotBeNull();
        revision.ShouldBe(stored.ModRevision);
        stored.Value.Span.Overlaps(write.Success[0].RequestPut.Value.Span).ShouldBeTrue();
    }

    [Fact]
    public async Task Write_FailedCompareOrRepeatedKey_IsNotApplied()
    {
        await using var store = new ClockedStore(new());
        var revision = await store.Client.PutAsync("a", "");

        (await store.WriteDirectlyAsync(Create("a"))).ShouldBeNull();
        (await store.WriteDirectlyAsync(Create("b", "b"))).ShouldBeNull();

        (await store.Client.RangeAsync(Api.NewRange("a"))).Header.Revision.ShouldBe(revision);
    }

    [Fact]
    public async Task Write_AboveTheQuota_IsNotApplied()
    {
        await using var store = new ClockedStore(new() { QuotaBytes = 1 << 20 });
        await store.Client.PutAsync("large", new string('x', 1 << 20));

        (await store.WriteDirectlyAsync(Create("a"))).ShouldBeNull();
    }

    [Fact]
    public async Task Write_WithoutQuorum_IsInDoubtOnlyIfALeaderTookIt()
    {
        await using var store = new ClockedStore(new());
        await store.Client.CallAsync(EtcdMethods.MemberAdd, new MemberAddRequest { PeerURLs = { "http://127.0.0.1:1" } });
        var taken = store.WriteDirectlyAsync(Create("a"));
        store.Pass(3);
        var rejected = store.WriteDirectlyAsync(Create("b"));
        store.Pass(8);

        await taken.ShouldBeRefusedAsync(RpcStatusCode.Unavailable, "etcdserver: request timed out");
        (await rejected).ShouldBeNull();
    }

    private static TxnRequest Create(params string[] keys) => new()
    {
        Compare = { keys.Select(key => new Compare { Key = Api.Bytes(key), Version = 0 }) },
        Success = { keys.Select(key => Api.Op(Api.NewPut(key, "value"))) },
    };
}
