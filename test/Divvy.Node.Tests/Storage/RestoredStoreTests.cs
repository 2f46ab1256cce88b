using Divvy.Client.Etcd;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Google.Protobuf;

namespace Divvy.Node.Tests.Storage;

/// <summary>A restored store shows the former owner and an earlier stamp, so an owner that has outlived it would pass the fence (D7).</summary>
public sealed class RestoredStoreTests : IAsyncLifetime
{
    private const long Sequence = 1L << 40;

    private readonly StoreBench bench = new();

    public Task InitializeAsync() => bench.OwnAsync(1);

    public Task DisposeAsync() => bench.DisposeAsync().AsTask();

    [Fact]
    public async Task Write_WhileTheGenerationsAreBeingRaised_IsRejected()
    {
        await bench.Etcd.PutAsync("/shard-distributor/restored", "0"u8.ToArray());
        await bench.StartAsync();
        await bench.Mirror.WaitUntilAsync(state => state.Cluster.Restore is not null, default);

        await ShouldRejectAsync();
    }

    [Theory]
    [InlineData("/stamps/game/0")]
    [InlineData("/stamps/other/created-after-the-backup")]
    public async Task Write_ToAStoreThatLacksTheServersLastOne_IsRejected(string stamp)
    {
        bench.Mirror.NoteWrite(new(stamp, Revision: 1_000));

        await ShouldRejectAsync();
    }

    [Fact]
    public async Task Write_ToAStoreThatLacksTheOwnersPreviousOne_IsRejected_AndStopsTheServer()
    {
        await ShouldRejectAsync(previous: Sequence - 1);

        bench.Mirror.StoreWentBack.ShouldBeTrue();
    }

    [Fact]
    public async Task Request_OfAnotherCluster_IsRejected()
    {
        var read = new ReadValuesRequest { Namespace = "game", Cluster = "another" };
        var write = new WriteValuesRequest { Namespace = "game", Shard = "0", Generation = 1, Sequence = Sequence, Cluster = "another" };

        (await Should.ThrowAsync<RpcException>(async () => await bench.Server.UnaryAsync(ValueMethods.Read, read))).Message.ShouldContain("cluster another");
        (await Should.ThrowAsync<RpcException>(async () => await bench.Server.UnaryAsync(ValueMethods.Write, write))).Message.ShouldContain("cluster another");
    }

    [Fact]
    public async Task Write_AfterTheOwnersPreviousOne_IsStored_AlsoWhenItIsRepeated()
    {
        await WriteAsync(Sequence - 1);

        (await WriteAsync(previous: Sequence - 1)).Fenced.ShouldBeFalse();
        (await WriteAsync(previous: Sequence - 1)).Fenced.ShouldBeFalse();

        bench.Mirror.StoreWentBack.ShouldBeFalse();
    }

    [Fact]
    public async Task Write_AfterTheLastStampWasDeleted_IsStored()
    {
        await bench.Etcd.PutAsync("/stamps/other/0", "stamp"u8.ToArray());
        var stamp = (await bench.Etcd.GetAsync(EtcdRange.Key("/stamps/other/0"))).First!;
        bench.Mirror.NoteWrite(new(stamp.Key, stamp.ModRevision));
        await bench.Etcd.DeleteAsync(EtcdRange.Key(stamp.Key));

        (await WriteAsync()).Fenced.ShouldBeFalse();

        (await CountValuesAsync()).ShouldBe(1);
        bench.Mirror.LastWrite!.Key.ShouldBe("/stamps/game/0");
    }

    private async Task ShouldRejectAsync(long previous = 0)
    {
        (await Should.ThrowAsync<RpcException>(() => WriteAsync(previous: previous))).Message.ShouldContain("the store was restored");
        (await CountValuesAsync()).ShouldBe(0);
    }

    private async Task<int> CountValuesAsync() => (await bench.Etcd.GetAsync(EtcdRange.Prefix("/values/game/"))).Items.Count;

    private async Task<WriteValuesResponse> WriteAsync(long sequence = Sequence, long previous = 0) => await bench.Server.UnaryAsync(ValueMethods.Write, new()
    {
        Namespace = "game",
        Shard = "0",
        Generation = 1,
        Sequence = sequence,
        Previous = previous,
        Changes = { new KeyedValue { Key = "a", Value = ByteString.CopyFromUtf8("1") } },
    });
}
