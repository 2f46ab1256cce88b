using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.Testing;
using Divvy.TestKit;

namespace Divvy.PostgreSql.Tests.Engines;

public sealed class OnDemandTests : IAsyncLifetime
{
    private const int Budget = 64 * 1024;

    private readonly Owners owners = new();
    private readonly ManualTimeProvider time = new();
    private readonly WatchedEngine engine = new(new InMemoryEngine { PageSize = 100 });
    private readonly TaskCompletionSource held = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private OpenShards instance = null!;
    private ShardStore store = null!;

    public async Task InitializeAsync() => store = await owners.OwnAsync(instance = NewInstance(), 1);

    public async Task DisposeAsync() => await owners.DisposeAsync();

    [Fact]
    public async Task Get_ConcurrentAndRepeated_ReadsAKeyOnceEvenIfItIsAbsent()
    {
        engine.BeforeRead = () => held.Task;
        var reads = Enumerable.Range(0, 20).Select(name => store.GetAsync<int?>(new("a", $"{name}")).AsTask()).ToList();
        held.SetResult();

        (await Task.WhenAll(reads)).ShouldAllBe(value => value == null);
        (await store.ContainsAsync("a")).ShouldBeFalse();
        engine.ReadKeys.ShouldBe(["a"]);
    }

    [Fact]
    public async Task Commits_DoNotRunInTheContextOfTheWriterThatHasStartedThem()
    {
        await store.SetAsync("a", 0);
        var writer = new AsyncLocal<string> { Value = "first" };
        List<string?> seen = [];
        engine.BeforeCommit = () =>
        {
            seen.Add(writer.Value);
            return Task.CompletedTask;
        };

        for (var value = 1; value <= 20; value++)
            await store.SetAsync("a", value);

        seen.Distinct().ShouldBe([null]);
    }

    [Fact]
    public async Task Writes_StartedWhileTheKeyLoads_KeepTheirOrderAndAreFlushed()
    {
        engine.BeforeRead = () => held.Task;
        var updates = Enumerable.Range(0, 200).Select(_ => store.UpdateAsync<int>("a", count => count + 1)).ToList();
        var leaving = instance.Lifecycle.HandOffAsync(owners.Shard(1), default);
        held.SetResult();

        (await Task.WhenAll(updates)).ShouldBe(Enumerable.Range(1, 200));
        await leaving;
    }

    [Fact]
    public async Task Cache_FarMoreValuesThanTheBudget_StaysWithinItAndKeepsWhatIsUsed()
    {
        await store.SetAsync("hot", 1);
        for (var key = 0; key < 2_000; key++)
        {
            await store.SetAsync($"{key}", key);
            await store.GetAsync<int>("hot");
            instance.Budget!.UsedBytes.ShouldBeLessThanOrEqualTo(Budget / 2);
        }

        engine.ReadKeys.Count(key => key == "hot").ShouldBe(1);
        (await store.GetAsync<int>("7"), engine.ReadKeys.Count(key => key == "7")).ShouldBe((7, 2));
        (await store.ListOwnedAsync().Distinct().CountAsync()).ShouldBe(2_001);
        instance.Lifecycle.Drop(owners.Shard(1));
        instance.Budget!.UsedBytes.ShouldBe(0);
    }

    [Fact]
    public async Task Cache_KeyWithAPendingWriteOrAWatch_IsNotEvicted()
    {
        await store.SetAsync("watched", 1);
        await using var watch = store.WatchAsync<int>("watched").GetAsyncEnumerator();
        (await watch.MoveNextAsync(), watch.Current).ShouldBe((true, 1));
        engine.BeforeCommit = () => held.Task;
        var write = store.SetAsync("written", 1);

        for (var key = 0; key < 2_000; key++)
            await store.GetAsync<int>($"{key}");
        held.SetResult();
        await write;

        (await store.GetAsync<int>("written"), await store.GetAsync<int>("watched")).ShouldBe((1, 1));
        engine.ReadKeys.Count(key => key is "written" or "watched").ShouldBe(2);
    }

    [Fact]
    public async Task Write_AttemptFailsJustBeforeThePatienceEnds_IsUnavailableWithoutAnotherAttempt()
    {
        var attempts = 0;
        engine.BeforeCommit = () =>
        {
            attempts++;
            time.Advance((new ShardStoreOptions().WriteTimeout / 2) - TimeSpan.FromMilliseconds(1));
            throw new ShardStoreException(ShardStoreFailure.Unavailable, "No free connection.");
        };

        await Owners.FailsAsync(store.SetAsync("a", 1), ShardStoreFailure.Unavailable, "No free connection");

        attempts.ShouldBe(1);
    }

    [Fact]
    public async Task Misuse_EvenOfKeysInMemory_FailsAndSaysWhatToDo()
    {
        await store.SetAsync("a", 1);
        await store.SetAsync("b", 1);

        Should.Throw<InvalidOperationException>(() => store.Get<int>("a")).Message.ShouldContain("use GetAsync");
        Should.Throw<InvalidOperationException>(store.ListOwned).Message.ShouldContain("use ListOwnedAsync");
        (await Should.ThrowAsync<ArgumentException>(store.TransactAsync("a", one => one.Get<int>("b")))).Message.ShouldContain("one key");
        await Should.ThrowAsync<ArgumentException>(store.GetAsync<int>("\ud800").AsTask());
        await Owners.FailsAsync(store.GetAsync<int>(new string('x', 2_000)).AsTask(), ShardStoreFailure.TooLarge);
    }

    [Fact]
    public async Task Limits_OfOneKeyAndOfLoads_RejectQuickly()
    {
        var large = new string('x', 250_000);
        for (var name = 0; name < 67; name++)
            await store.SetAsync(new("a", $"{name}"), large);
        await Owners.FailsAsync(store.SetAsync("a", large), ShardStoreFailure.Full, "several keys");

        engine.BeforeRead = () => held.Task;
        var reads = Enumerable.Range(0, KeyLoader.MaxLoads + 1).Select(key => store.GetAsync<int>($"{key}").AsTask()).ToList();

        await Owners.FailsAsync(reads[^1], ShardStoreFailure.Overloaded);
        time.Advance(TimeSpan.FromSeconds(5));
        await Owners.FailsAsync(reads[0], ShardStoreFailure.Unavailable, "not responded");
        held.SetResult();
        (await store.GetAsync<int>("0")).ShouldBe(0);
    }

    [Fact]
    public async Task Expiry_OfValuesThatAreNotInMemory_DeletesThemButNotARewrittenOne()
    {
        for (var key = 0; key < 500; key++)
            await store.SetAsync($"{key}", key, TimeSpan.FromMilliseconds(500));
        store = await owners.OwnAsync(NewInstance(), 2);
        await store.SetAsync("7", 8);

        time.Advance(TimeSpan.FromSeconds(1));

        var claim = ShardClaim.Of(owners.Shard(2));
        await Eventually.Until(async () => (await engine.ScanAsync(claim, "", default)).Entries.Count == 1, "the deletions");
        (await store.GetAsync<int>("7")).ShouldBe(8);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Move_Planned_TheNextOwnerLoadsTheWarmKeys(bool isNoteFirst)
    {
        await store.SetAsync("a", 1);
        await store.GetAsync<int>("b");
        var (next, note) = (NewInstance(), Array.Empty<byte>());
        await next.Lifecycle.PrepareAsync(owners.Shard(1), default);
        await instance.Lifecycle.HandOffAsync(owners.Shard(1, sendNote: bytes => Task.FromResult(note = bytes)), default);
        engine.Reset();

        if (isNoteFirst)
            next.Lifecycle.Receive(owners.Shard(2).Shard, note);
        store = await owners.OwnAsync(next, 2);
        if (!isNoteFirst)
            next.Lifecycle.Receive(owners.Shard(2).Shard, note);

        engine.ReadKeys.Order().ShouldBe(["a", "b"]);
        (await store.GetAsync<int>("a"), engine.ReadKeys.Count).ShouldBe((1, 2));
    }

    [Fact]
    public async Task Split_EachChild_LoadsItsOwnWarmKeys()
    {
        string[] keys = [.. Enumerable.Range(0, 20).Select(key => $"{key}")];
        await Task.WhenAll(keys.Select(key => store.SetAsync(key, 1)));
        await instance.Lifecycle.HandOffAsync(owners.Shard(1), default);
        engine.Reset();

        await owners.OwnAsync(instance, 2, HashRange.Equal(0, 2));

        engine.ReadKeys.ShouldBe(keys.Where(key => HashRange.Equal(0, 2).Contains(KeyHash.Of(key))), ignoreOrder: true);
    }

    [Fact]
    public async Task Read_OfAFormerOwner_DoesNotReturnWhatTheNextWrote()
    {
        await (await owners.OwnAsync(NewInstance(), 2)).SetAsync("a", 1);

        await Owners.FailsAsync(store.GetAsync<int>("a").AsTask(), ShardStoreFailure.Unavailable, "later owner");
    }

    private OpenShards NewInstance() =>
        owners.Instance(engine, new() { Loading = ValueLoading.OnDemand, CacheBytes = Budget }, time);
}
