using Divvy.Client.Etcd;
using Divvy.Client.Servers;
using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;

namespace Divvy.Node.Tests.Storage;

/// <summary>An owner whose server moves the namespace's values into a table.</summary>
public sealed class ValueTableTests : IAsyncLifetime
{
    private readonly StoreBench bench = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => bench.DisposeAsync().AsTask();

    [Fact]
    public async Task Values_WrittenBeforeAndAfterTheMove_AreLoadedByTheNextOwner()
    {
        var store = await bench.OwnAsync(1);
        await Task.WhenAll(Enumerable.Range(0, 1_200).Select(number => store.SetAsync($"k{number}", number)));
        var odd = new StateKey("a/%2F\0é😀", "/%n");
        await store.SetAsync(odd, 1);

        await bench.SwitchAsync(store);
        await store.SetAsync(odd, 2);
        await store.DeleteAsync("k7");

        var next = await bench.OwnAsync(2);
        next.Get<int>(odd).ShouldBe(2);
        next.ListOwned().ShouldBe(store.ListOwned());
        next.Get<int>("k1199").ShouldBe(1199);
        (await Should.ThrowAsync<ShardStoreException>(store.SetAsync("k1", 0))).Failure.ShouldBe(ShardStoreFailure.NotOwner);
    }

    [Fact]
    public async Task Write_ToATable_IsOneLogEntry_AndSharesALargeValueWithItsOwner()
    {
        var owner = bench.Instance();
        var store = await bench.OwnAsync(owner, 1);
        await bench.SwitchAsync(store);
        var before = bench.LogEntries;

        await store.SetAsync("large", new string('x', 5_000));

        (bench.LogEntries - before).ShouldBe(1);
        var stored = (await bench.Etcd.GetAsync(EtcdRange.Prefix("/values/"))).Items.Single(item => item.Key.Contains("/large/"));
        owner.All.Single().Read("large").ShouldNotBeNull().Memory.Span.Overlaps(stored.Value.Span).ShouldBeTrue();
    }

    [Fact]
    public async Task FindDue_InATable_ReturnsOnlyTheShardsDueValues_TheEarliestFirst()
    {
        var store = await bench.OwnAsync(1);
        await bench.SwitchAsync(store);
        await Task.WhenAll(Enumerable.Range(1, 3_000).Select(number => store.SetAsync($"k{number}", 0, TimeSpan.FromSeconds(number))));
        var nowMs = bench.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var claim = new ShardClaim("game", new("0"), HashRange.Equal(1, 3), new(1));
        var engine = new ServerEngine(new ServerChannels([bench.Server]));

        List<StatePage> pages = [];
        for (var from = ""; pages.Count == 0 || from.Length > 0; from = pages[^1].Next)
            pages.Add(await engine.FindDueAsync(claim, nowMs + 100_000, nowMs + 2_500_000, from, default));

        var expected = Enumerable.Range(101, 2_400).Select(number => $"k{number}").Where(key => claim.Range.Contains(KeyHash.Of(key)));
        pages.SelectMany(page => page.Entries).Select(entry => entry.Key.Key).ShouldBe(expected);
        pages.Count.ShouldBe(2);
        pages.ShouldAllBe(page => page.Stamp!.Value.Generation == 1);
    }

    [Theory]
    [InlineData("~")]
    [InlineData("~5")]
    [InlineData("~-5/AAAA")]
    [InlineData("~5/?")]
    [InlineData("~99999999999999999999/AAAA")]
    public async Task FindDue_WithAMalformedCursor_IsRejected(string from)
    {
        await bench.SwitchAsync(await bench.OwnAsync(1));
        var request = new ReadValuesRequest { Namespace = "game", LastHash = ulong.MaxValue, DueUntilMs = 1, From = from };

        var failure = await Should.ThrowAsync<RpcException>(async () => await bench.Server.UnaryAsync(ValueMethods.Read, request));

        failure.Code.ShouldBe(RpcStatusCode.InvalidArgument);
    }
}
