using Divvy.Client.Calls;
using Divvy.Client.Etcd;
using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;
using Google.Protobuf;

namespace Divvy.Node.Tests.Storage;

public sealed class ShardStoreTests : IAsyncLifetime
{
    private readonly StoreBench bench = new();
    private readonly TaskCompletionSource held = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => bench.DisposeAsync().AsTask();

    [Fact]
    public async Task Load_AnyKeysOverSeveralPages_EachHalfOfASplitHasItsOwn()
    {
        var (store, dice, model) = (await bench.OwnAsync(1), new Random(1), new Dictionary<StateKey, string>());
        string[] parts = ["a", "/", "%", "%2F", "%25", "\0", ":", "é", "😀"];
        for (var round = 0; round < 3_000; round++)
        {
            var key = new StateKey(Text(), Text());
            if (dice.Next(5) == 0)
                (await store.DeleteAsync(key)).ShouldBe(model.Remove(key));
            else
                await store.SetAsync(key, model[key] = round % 50 == 0 ? new string('x', 250_000) : Text());
        }

        store.List("a").ShouldBe(model.Keys.Where(key => key.Key == "a").Order());
        foreach (var half in (int[])[0, 1])
        {
            var range = HashRange.Equal(half, 2);
            var next = await bench.OwnAsync(2 + half, range);
            next.ListOwned().ShouldBe(model.Keys.Where(key => range.Contains(KeyHash.Of(key.Key))).Order());
            next.ListOwned().ShouldAllBe(key => next.Get<string>(key) == model[key]);
        }

        await Eventually.Until(() => bench.CompactedRevision > 1_000, "history is compacted");

        string Text() => string.Concat(dice.GetItems(parts, dice.Next(4)));
    }

    [Fact]
    public async Task Load_OfSeveralPages_ReportsProgressAfterEach()
    {
        var store = await bench.OwnAsync(1);
        await Task.WhenAll(Enumerable.Range(0, 1_100).Select(number => store.SetAsync($"k{number}", number)));

        await bench.OwnAsync(2);

        bench.Progress.TakeLast(4).ShouldBe([null, "500 values read", "1000 values read", "1100 values read"]);
    }

    [Fact]
    public async Task Values_OfAnotherSerializer_AreStoredAsItWritesThem()
    {
        var options = new ShardStoreOptions { Serializer = new ProtobufCallSerializer() };
        var value = new KeyedValue { Name = "sword", ExpiresMs = 255 };
        await (await bench.OwnAsync(1, options: options)).SetAsync("a", value);

        (await bench.OwnAsync(2, options: options)).Get<KeyedValue>("a").ShouldBe(value);
        (await bench.Etcd.GetAsync(EtcdRange.Prefix("/values/"))).Items.Single().Value[2..].ToArray().ShouldBe(value.ToByteArray());
    }

    [Fact]
    public async Task Load_AKeyOfSomebodyElse_FailsAndNamesIt()
    {
        await bench.Etcd.PutAsync("/values/game/1/a/", "0:1"u8.ToArray());

        (await Should.ThrowAsync<ShardStoreException>(bench.OwnAsync(1))).Message.ShouldContain("/values/game/1/a/");
    }

    [Fact]
    public async Task LargeValue_WrittenOrLoaded_IsHeldOnceInTheProcess()
    {
        var (writer, loader, text) = (bench.Instance(), bench.Instance(), new string('x', 5_000));
        await (await bench.OwnAsync(writer, 1)).SetAsync("a", text, TimeSpan.FromHours(1));
        (await bench.OwnAsync(loader, 2)).Get<string>("a").ShouldBe(text);

        var stored = (await bench.Etcd.GetAsync(EtcdRange.Prefix("/values/"))).Items.ShouldHaveSingleItem().Value;
        foreach (var owner in (OpenShards[])[writer, loader])
        {
            var value = owner.All.Single().Read("a").ShouldNotBeNull();
            value.Memory.Span.Overlaps(stored.Span).ShouldBeTrue();
            value.Bytes.ShouldBe(stored[^(text.Length + 2)..].ToArray());
        }
    }

    [Fact]
    public async Task Write_OfAFormerOwner_IsRefusedByTheStore()
    {
        var former = await bench.OwnAsync(1);
        await former.SetAsync("a", 1);
        await bench.RecordAsync(2);

        await FailsAsync(former.SetAsync("a", 2), ShardStoreFailure.NotOwner);

        Should.Throw<ShardStoreException>(() => former.Get<int>("a"));
        (await bench.OwnAsync(2)).Get<int>("a").ShouldBe(1);
    }

    [Fact]
    public async Task Write_AnswerLost_IsRepeatedAndALateCopyChangesNothing()
    {
        var store = await bench.OwnAsync(1);
        WriteValuesRequest? first = null;
        bench.BeforeWrite = async write =>
        {
            bench.BeforeWrite = null;
            await bench.Server.UnaryAsync(ValueMethods.Write, first = write);
            throw new RpcException(RpcStatusCode.Unavailable, "lost");
        };

        await store.UpdateAsync<int>("a", count => count + 1);
        await store.UpdateAsync<int>("a", count => count + 1);
        await bench.Server.UnaryAsync(ValueMethods.Write, first!);

        (await bench.OwnAsync(2)).Get<int>("a").ShouldBe(2);
    }

    [Fact]
    public async Task Write_OfAnEarlierStayInTheSameGeneration_DoesNotLandBehindTheLoad()
    {
        var (instance, sent) = (bench.Instance(), new TaskCompletionSource<WriteValuesRequest>());
        var store = await bench.OwnAsync(instance, 1);
        bench.BeforeWrite = write => sent.TrySetResult(write) ? held.Task : Task.CompletedTask;
        var (first, second) = (store.SetAsync("a", 1), store.SetAsync("a", 2));
        var late = await sent.Task;

        await bench.OwnAsync(instance, 1);

        (await bench.Server.UnaryAsync(ValueMethods.Write, late)).Fenced.ShouldBeTrue();
        await FailsAsync(first, ShardStoreFailure.OutcomeUnknown);
        await FailsAsync(second, ShardStoreFailure.NotOwner);
    }

    [Fact]
    public async Task Update_WhileAWriteIsUnderWay_AllShareTheNextAndReadersSeeNone()
    {
        var (store, writes) = (await bench.OwnAsync(1), 0);
        bench.BeforeWrite = _ => ++writes == 1 ? held.Task : Task.CompletedTask;

        var updates = Enumerable.Range(0, 200).Select(_ => store.UpdateAsync<int>("a", count => count + 1)).ToList();
        var look = store.TransactAsync("a", transaction => transaction.Get<int>("a"));
        (store.Contains("a"), look.IsCompleted).ShouldBe((false, false));
        held.SetResult();

        (await Task.WhenAll(updates)).ShouldBe(Enumerable.Range(1, 200));
        (await look, writes).ShouldBe((200, 2));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Write_StoreSilent_TimesOutAndTooManyAreRefusedAtOnce()
    {
        var store = await bench.OwnAsync(1);
        bench.BeforeWrite = _ => held.Task;

        var writes = Enumerable.Range(0, 6_400).Select(number => store.SetAsync($"{number}", 1)).ToList();

        await FailsAsync(writes[^1], ShardStoreFailure.Overloaded);
        bench.Time.Advance(TimeSpan.FromSeconds(10));
        await FailsAsync(writes[0], ShardStoreFailure.OutcomeUnknown);
    }

    [Fact]
    public async Task Write_StoreFull_TakesThoseBuiltOnItAlongAndTheShardGoesOn()
    {
        var store = await bench.OwnAsync(1);
        bench.BeforeWrite = _ => held.Task;
        var (first, second) = (store.SetAsync("a", 5), store.UpdateAsync<int>("a", count => count + 1));

        held.SetException(new RpcException(RpcStatusCode.ResourceExhausted, "etcdserver: mvcc: database space exceeded"));

        await FailsAsync(first, ShardStoreFailure.Full);
        await FailsAsync(second, ShardStoreFailure.Full);
        bench.BeforeWrite = null;
        (await store.UpdateAsync<int>("a", count => count + 1)).ShouldBe(1);
    }

    [Fact]
    public async Task Write_AboveALimit_IsRefusedUntilThereIsRoom()
    {
        var (store, large) = (await bench.OwnAsync(1, options: new() { MaxBytes = 1 << 20 }), new string('x', 250_000));

        await FailsAsync(store.SetAsync("a", large + large), ShardStoreFailure.TooLarge);
        await FailsAsync(store.SetAsync(new string('é', 513), 1), ShardStoreFailure.TooLarge);
        await FailsAsync(store.TransactAsync("a", transaction => Fill(transaction, 101, "")), ShardStoreFailure.TooLarge);
        await store.TransactAsync("a", transaction => Fill(transaction, 4, large));
        await FailsAsync(store.SetAsync("b", large), ShardStoreFailure.Full);
        await store.DeleteAsync(new StateKey("a", "0"));
        await store.SetAsync("b", large);
    }

    [Fact]
    public async Task Transact_Misused_ThrowsAndChangesNothing()
    {
        var store = await bench.OwnAsync(1, new HashRange(KeyHash.Of("a"), KeyHash.Of("a") + 1));

        await FailsAsync(store.SetAsync("b", 1), ShardStoreFailure.NotOwner);
        await Should.ThrowAsync<ArgumentException>(store.TransactAsync("a", one => Fill(one, 2, "") + one.Get<int>("b")));
        await Should.ThrowAsync<ArgumentException>(store.SetAsync(new StateKey("a", "\ud800"), 1));
        await Should.ThrowAsync<ArgumentException>(store.SetAsync("a", 1, TimeSpan.Zero));
        await Should.ThrowAsync<InvalidOperationException>(store.UpdateAsync<int>("a", _ => store.Get<int>("a")));
        await Should.ThrowAsync<InvalidOperationException>(store.TransactAsync("a", one => Task.FromResult(Fill(one, 1, ""))));
        var kept = await store.TransactAsync("a", one => one);
        Should.Throw<InvalidOperationException>(() => kept.Set("a", 1));

        store.ListOwned().ShouldBeEmpty();
    }

    [Fact]
    public async Task Watch_ValueExpiresAtTheNextOwner_SeesItGoAndEndsWithTheShard()
    {
        using var ended = new CancellationTokenSource();
        await (await bench.OwnAsync(1)).SetAsync("a", 1, TimeSpan.FromMilliseconds(500));
        var store = await bench.OwnAsync(2, ended: ended.Token);
        await store.SetAsync("b", 1, TimeSpan.FromMilliseconds(500));
        await store.SetAsync("b", 2);
        await using var watch = store.WatchAsync<int?>("a").GetAsyncEnumerator();
        (await NextAsync(), watch.Current).ShouldBe((true, 1));

        bench.Time.Advance(TimeSpan.FromMilliseconds(500));
        store.Contains("a").ShouldBeFalse();
        bench.Time.Advance(TimeSpan.FromMilliseconds(500));

        (await NextAsync(), watch.Current).ShouldBe((true, null));
        (await bench.Etcd.GetAsync(EtcdRange.Prefix("/values/"))).Items.Single().Text.ShouldBe("0:2");
        var end = NextAsync();
        await ended.CancelAsync();
        (await end).ShouldBeFalse();

        Task<bool> NextAsync() => watch.MoveNextAsync().AsTask().WaitAsync(Eventually.Patience);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Expiry_WallClockIsSetBackBeforeTheValueIsDeleted_ItStaysExpired(bool isHandedOff)
    {
        var clock = new SteppedClock(bench.Time);
        var instance = bench.Instance(time: clock);
        var store = await bench.OwnAsync(instance, 1);
        await store.SetAsync("expired", 1, TimeSpan.FromMinutes(1));
        await store.SetAsync("live", 2, TimeSpan.FromHours(2));
        clock.Offset = TimeSpan.FromHours(1);
        store.Contains("expired").ShouldBeFalse();

        clock.Offset = TimeSpan.FromHours(-1);
        await store.SetAsync("new", 3, TimeSpan.FromMinutes(1));
        if (isHandedOff)
        {
            await instance.Lifecycle.FlushAsync(instance.All.Single().Shard, CancellationToken.None);
            store = await bench.OwnAsync(bench.Instance(time: clock), 2);
        }

        (store.Contains("expired"), store.Contains("live"), store.Contains("new")).ShouldBe((false, true, true));
    }

    [Theory, InlineData("a/b", 1, "a", 0), InlineData("game", 0, "a", 0), InlineData("game", 9, "b", 0), InlineData("game", 9, "a", -1)]
    public async Task Server_BadWrite_IsInvalid(string space, long sequence, string key, long expires)
    {
        await bench.RecordAsync(1, new HashRange(KeyHash.Of("a"), KeyHash.Of("a") + 1));
        var write = new WriteValuesRequest { Namespace = space, Shard = "0", Generation = 1, Sequence = sequence };
        write.Changes.Add(new KeyedValue { Key = key, ExpiresMs = expires });

        var failure = await Should.ThrowAsync<RpcException>(bench.Server.UnaryAsync(ValueMethods.Write, write).AsTask());

        failure.Code.ShouldBe(RpcStatusCode.InvalidArgument);
    }

    private static int Fill(ShardTransaction transaction, int count, string value)
    {
        for (var name = 0; name < count; name++)
            transaction.Set(new StateKey("a", $"{name}"), value);
        return count;
    }

    private static async Task FailsAsync(Task write, ShardStoreFailure expected) =>
        (await Should.ThrowAsync<ShardStoreException>(write.WaitAsync(Eventually.Patience))).Failure.ShouldBe(expected);
}
