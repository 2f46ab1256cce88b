using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.StorageFormats;
using Divvy.Testing;
using Divvy.TestKit;

namespace Divvy.PostgreSql.Tests.Engines;

/// <summary>R31: resident values are loaded before the switch.</summary>
public sealed class PreloadTests : IAsyncLifetime
{
    private const int Values = 2_000;

    private readonly Owners owners = new();
    private readonly ManualTimeProvider time = new();
    private readonly WatchedEngine engine = new(new InMemoryEngine { PageSize = 100 });
    private OpenShards former = null!;
    private OpenShards next = null!;
    private ShardStore store = null!;

    public async Task InitializeAsync()
    {
        (former, next) = (owners.Instance(engine, time: time), owners.Instance(engine, time: time));
        store = await owners.OwnAsync(former, 1);
        for (var key = 0; key < Values; key++)
            await store.SetAsync($"{key}", key);
        await next.Lifecycle.PrepareAsync(owners.Shard(1), default);
        engine.Reset();
    }

    public async Task DisposeAsync() => await owners.DisposeAsync();

    [Theory, InlineData(60, 0), InlineData(120, Values)]
    public async Task Switch_NothingWasWritten_ReadsNothingUnlessAStandbyHasDroppedItsCopy(int seconds, int scanned)
    {
        for (var second = 0; second < seconds; second++)
            time.Advance(TimeSpan.FromSeconds(1));

        (await owners.OwnAsync(next, 2)).ListOwned().Count.ShouldBe(Values);

        (engine.Scanned, engine.ReadKeys.Count).ShouldBe((scanned, 0));
    }

    [Theory]
    [InlineData("none", 0)]
    [InlineData("note is lost", Values)]
    [InlineData("note is garbage", Values)]
    [InlineData("writes are forgotten", Values)]
    [InlineData("another owner in between", Values)]
    public async Task Switch_AfterWrites_ReadsOnlyThoseIfTheNoteCoversThem(string fault, int scanned)
    {
        await store.SetAsync("1", -1);
        await store.DeleteAsync("2");
        for (var second = 0; fault == "writes are forgotten" && second < 60; second++)
            time.Advance(TimeSpan.FromSeconds(1));
        await store.SetAsync(new("3", "new"), -3);

        await former.Lifecycle.HandOffAsync(owners.Shard(1, sendNote: note =>
        {
            if (fault != "note is lost")
                next.Lifecycle.Receive(owners.Shard(1).Shard, fault == "note is garbage" ? [0xff] : note);
            return Task.CompletedTask;
        }), default);
        if (fault == "another owner in between")
            await (await owners.OwnAsync(engine, 2)).SetAsync("4", -4);
        engine.Reset();
        store = await owners.OwnAsync(next, 3);

        (store.Get<int>("1"), store.Contains("2"), store.Get<int>("3"), store.Get<int>(new("3", "new"))).ShouldBe((-1, false, 3, -3));
        store.Get<int>("4").ShouldBe(fault == "another owner in between" ? -4 : 4);
        (engine.Scanned, engine.ReadKeys.Count).ShouldBe((scanned, scanned == 0 ? 3 : 0));
    }

    [Fact]
    public async Task Switch_AfterWritesOfPagesAndReceipts_HasThoseBesideTheUnchangedOnes()
    {
        string[] names = [.. from prefix in new[] { $"{Bookkeeping.KeyReceiptPrefix}A.", Bookkeeping.PagePrefix }
                             from name in new[] { "kept", "gone", "changed", "new" }
                             select prefix + name];
        await WriteAsync(name => name.EndsWith("new", StringComparison.Ordinal) ? null : 1);
        next = owners.Instance(engine, time: time);
        await next.Lifecycle.PrepareAsync(owners.Shard(1), default);
        await WriteAsync(name => name.EndsWith("gone", StringComparison.Ordinal) ? null : 2, except: "kept");

        await former.Lifecycle.HandOffAsync(owners.Shard(1, sendNote: note =>
        {
            next.Lifecycle.Receive(owners.Shard(1).Shard, note);
            return Task.CompletedTask;
        }), default);
        engine.Reset();
        await owners.OwnAsync(next, 2);

        (await next.Require(KeyHash.Of("1")).TransactAsync("1", Read, default)).ShouldBe([1, null, 2, 2, 1, null, 2, 2]);
        engine.Scanned.ShouldBe(0);

        List<int?> Read(ShardTransaction transaction) => [.. names.Select(name => (int?)transaction.Find(new("1", name))?.Bytes[0])];

        async Task WriteAsync(Func<string, byte?> valueOf, string except = "none") => await former.Require(KeyHash.Of("1")).TransactAsync("1", transaction =>
        {
            foreach (var name in names.Where(name => !name.EndsWith(except, StringComparison.Ordinal)))
                transaction.Apply(new(new("1", name), valueOf(name) is { } value ? new([value], 0) : null));
            return true;
        }, default);
    }

    [Fact]
    public async Task Load_FarMoreThanFitsInMemory_FailsAndNamesTheSetting()
    {
        for (var key = 0; key < 10; key++)
            await store.SetAsync($"{key}", new string('x', 250_000));

        await Owners.FailsAsync(owners.OwnAsync(engine, 2, new() { MaxBytes = 1 << 20 }), ShardStoreFailure.Full, "OnDemand");
    }
}
