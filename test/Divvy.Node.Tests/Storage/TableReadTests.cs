using System.Text;
using Divvy.Client.Etcd;
using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.Rpc;
using Divvy.StorageFormats;
using Divvy.TestKit;

namespace Divvy.Node.Tests.Storage;

/// <summary>An owner in the process of a store member, which reads small values from that member's table.</summary>
public sealed class TableReadTests : IAsyncLifetime
{
    private readonly StoreBench bench = new();
    private readonly ShardStoreOptions options = new() { PlainKeys = 2 };

    public async Task InitializeAsync() => await bench.SwitchAsync(await bench.OwnAsync(1));

    public Task DisposeAsync() => bench.DisposeAsync().AsTask();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Values_WhileTheMemberLeavesAndReturns_ReadLikeADictionary(int seed)
    {
        var dice = new Random(seed);
        var (shards, channel) = bench.Node(options);
        var member = channel.Local;
        var store = await bench.OwnAsync(shards, 2);
        Dictionary<StateKey, string> model = [];
        await store.DeleteAsync("first");
        for (var step = 1; step <= 3000; step++)
        {
            var key = new StateKey($"a/%2F{dice.Next(300)}", dice.Next(4) == 0 ? $"é{dice.Next(3)}" : "");
            key = dice.Next(8) == 0 ? new("large", $"{dice.Next(30)}") : key;
            if (dice.Next(3) == 0)
                (await store.DeleteAsync(key)).ShouldBe(model.Remove(key));
            else
                await store.SetAsync(key, model[key] = new string('x', dice.GetItems([0, 9, 9, 9, 1019, 1022], 1)[0]) + step);
            if (step % 250 != 0)
                continue;

            store.ListOwned().ShouldBe(model.Keys, ignoreOrder: true);
            model.ShouldAllBe(one => store.Get<string>(one.Key) == one.Value);
            (shards.All.Single().Table is not null).ShouldBe(channel.IsLocal);
            channel.LeadTo(step % 750 == 0 ? null : member);
            if (step % 1000 == 0)
                store = await bench.OwnAsync(shards, 2 + step);
        }
    }

    [Fact]
    public async Task Receipts_WhileTheMemberLeavesAndReturns_ReadLikeADictionary_BesideTheValuesOfTheirKey()
    {
        var dice = new Random(1);
        var (shards, channel) = bench.Node(options);
        var member = channel.Local;
        await bench.OwnAsync(shards, 2);
        // Names sort before and after those of the receipts.
        string[] names = ["A", "~divvy/A/once/~secret", .. Enumerable.Range(0, 40).Select(number => $"~divvy//page:~A.{number}")];
        var all = Enumerable.Range(0, 8).SelectMany(key => names.Select(name => new StateKey($"k{key}", name))).ToArray();
        Dictionary<StateKey, StoredValue?> model = [];
        for (var step = 1; step <= 1500; step++)
        {
            var key = all[dice.Next(all.Length)];
            model[key] = dice.Next(3) == 0 ? null : new(new byte[dice.Next(300)], bench.Time.GetUtcNow().AddDays(1).ToUnixTimeMilliseconds());
            var shard = shards.All.Single();
            var batch = shard.Write(key.Key, transaction => transaction.Apply(new(key, model[key])));
            await (batch?.Outcome.Task ?? Task.CompletedTask);
            if (step % 125 != 0)
                continue;

            all.ShouldAllBe(one => Equals(shard.Read(one), model.GetValueOrDefault(one)));
            channel.LeadTo(step % 375 == 0 ? null : member);
            if (step % 500 == 0)
                await bench.OwnAsync(shards, 2 + step);
        }
    }

    [Fact]
    public async Task Batch_NeedsNoRequest_UnlessTheStoreIsFullOrTheOwnerIsFenced()
    {
        var store = await bench.OwnAsync(bench.Node(options).Shards, 2);
        await bench.SeeAsync((await bench.Etcd.GetAsync(EtcdRange.Prefix("/shards/"))).Items[^1].ModRevision);
        var requests = bench.WriteRequests;

        await store.SetAsync("a", 1);
        await store.SetAsync("b", 1);
        bench.WriteRequests.ShouldBe(requests);

        bench.IsFull = true;
        (await Should.ThrowAsync<ShardStoreException>(async () => await store.SetAsync("c", 1))).Failure.ShouldBe(ShardStoreFailure.Full);
        (await store.DeleteAsync("b")).ShouldBeTrue();

        bench.IsFull = false;
        await bench.RecordAsync(3);
        (await Should.ThrowAsync<ShardStoreException>(async () => await store.DeleteAsync("a"))).Failure.ShouldBe(ShardStoreFailure.NotOwner);
        (await bench.OwnAsync(3)).Get<int>("a").ShouldBe(1);
    }

    [Fact]
    public async Task SmallValues_BeyondTheFirstKeys_AreLoadedWithoutACopyOrACall()
    {
        var first = await bench.OwnAsync(2, options: new() { MaxBytes = 1 << 20 });
        await Task.WhenAll(Enumerable.Range(0, 2000).Select(number => first.SetAsync($"k{number}", number)));
        var table = new WatchedTable();
        var (shards, _) = bench.Node(new() { PlainKeys = 2, MaxBytes = 1 << 20 }, wrap: table.Wrap);
        var reads = bench.Reads;

        var store = await bench.OwnAsync(shards, 3);
        table.Reads = 0;

        Enumerable.Range(0, 2000).ShouldAllBe(number => store.Get<int>($"k{number}") == number);
        table.Reads.ShouldBeInRange(1998, 1999);
        bench.Reads.ShouldBe(reads);
        shards.All.Single().FillPercent.ShouldBe(50);
    }

    [Fact]
    public async Task Batch_ThatTheTableHasBeforeItsOwnerKnows_IsNotReadYet()
    {
        var store = await OwnWithManyKeysAsync(bench.Node(options).Shards);
        var (applied, answer) = (new TaskCompletionSource(), new TaskCompletionSource());
        bench.AfterWrite = _ =>
        {
            applied.TrySetResult();
            return answer.Task;
        };

        var write = store.TransactAsync("k1", transaction =>
        {
            transaction.Set("new", 1);
            return Enumerable.Range(0, 60).Count(number => transaction.Delete($"k{number}"));
        });
        await applied.Task.Within("the write");

        // These reads also displace the copies that the transaction has made.
        Enumerable.Range(0, 1000).Reverse().ShouldAllBe(number => store.Contains($"k{number}"));
        store.Contains("new").ShouldBeFalse();
        store.ListOwned().Count.ShouldBe(1001);
        answer.SetResult();
        (await write).ShouldBe(60);
        store.ListOwned().Count.ShouldBe(942);
    }

    [Fact]
    public async Task Values_AfterTheTableHasStoppedFollowing_AreCopiedWithTheirExpiries()
    {
        var table = new WatchedTable();
        var (shards, _) = bench.Node(options, wrap: table.Wrap);
        var store = await OwnWithManyKeysAsync(shards, TimeSpan.FromSeconds(5));

        table.IsBehind = true;
        await store.SetAsync("k1", -1);
        await Eventually.Until(() => shards.All.Single().Table is null, "the copy");
        // The copy may still be running, and the next write waits for it.
        await store.SetAsync("k1", -1);
        table.Reads = 0;

        store.ListOwned().Sum(key => store.Get<int>(key)).ShouldBe((999 * 500) - 2);
        table.Reads.ShouldBe(0);
        await AdvanceUntilStoredAsync(2);
    }

    [Theory]
    [InlineData(ValueLoading.Resident)]
    [InlineData(ValueLoading.OnDemand)]
    public async Task ExpiredValues_ThatOnlyTheTableHas_AreDeletedWithinFiveSeconds(ValueLoading loading)
    {
        await OwnWithManyKeysAsync(bench.Instance(), TimeSpan.FromSeconds(1));
        var (shards, _) = bench.Node(new() { PlainKeys = 2, Loading = loading });
        await bench.OwnAsync(shards, 3);

        bench.Time.Advance(TimeSpan.FromSeconds(4));

        await Eventually.Until(async () => await CountStoredAsync() == 1, "the deletions");
    }

    [Fact]
    public async Task ExpiredValue_AfterTheClockIsSetBack_StaysExpired()
    {
        var clock = new SteppedClock(bench.Time);
        var store = await OwnWithManyKeysAsync(bench.Node(options, clock).Shards, TimeSpan.FromHours(1));
        clock.Offset = TimeSpan.FromHours(2);
        store.Contains("k1").ShouldBeFalse();

        clock.Offset = TimeSpan.Zero;
        await store.SetAsync(new("k7", "other"), 1);

        store.ListOwned().ShouldBe([new("first"), new("k7", "other")]);
        await AdvanceUntilStoredAsync(2);
    }

    [Theory]
    [InlineData(ValueLoading.Resident)]
    [InlineData(ValueLoading.OnDemand)]
    public async Task DueValuesAndWork_AreFoundInTheTable(ValueLoading loading)
    {
        var (shards, _) = bench.Node(new() { PlainKeys = 2, Loading = loading });
        await bench.OwnAsync(shards, 2);
        var raw = new RawValues(shards);
        var name = ValueNames.Of("Type", ValueKind.Outbox, "receiver/1");
        foreach (var numbers in Enumerable.Range(1, 1500).Chunk(100))
            await Task.WhenAll(numbers.Select(number => raw.WriteAsync(new($"k{number}", name), StoredValue.Due([1], number), default)));
        var shard = shards.All.Single();
        var reads = bench.Reads;

        var due = await shard.FindDueAsync(1200).SelectMany(page => page).ToListAsync();
        List<StatePage> work = [];
        for (var from = ""; work.Count == 0 || from.Length > 0; from = work[^1].Next)
            work.Add(await shard.FindWorkAsync(from));

        due.ShouldBe(Enumerable.Range(1, 1200).Select(number => (new StateKey($"k{number}", name), (long)number)));
        work.SelectMany(page => page.Entries).Select(entry => entry.Key.Key).Distinct().Count().ShouldBe(1500);
        bench.Reads.ShouldBe(reads);
    }

    [Fact]
    public async Task Key_WithAnUnpairedSurrogate_IsNotTheKeyWithTheReplacementCharacter()
    {
        var store = await OwnWithManyKeysAsync(bench.Node(options).Shards);
        await store.SetAsync("\ufffd", 1);

        store.Contains("\ud800").ShouldBeFalse();
    }

    [Theory]
    [InlineData("k1/", "no expiry")]
    [InlineData("other/", "0:1")]
    [InlineData("k1", "0:1")]
    public async Task Value_ThatNoShardStoreHasWritten_FailsTheLoadAndIsNamed(string path, string content)
    {
        await bench.Etcd.PutAsync($"/values/game/{KeyHash.Of("k1"):x16}/{path}", Encoding.UTF8.GetBytes(content));

        var failure = await Should.ThrowAsync<ShardStoreException>(bench.OwnAsync(bench.Node(options).Shards, 2));

        failure.Message.ShouldContain($"/{path} of namespace game was not written by a ShardStore");
    }

    private async Task<ShardStore> OwnWithManyKeysAsync(OpenShards shards, TimeSpan? life = null)
    {
        var store = await bench.OwnAsync(shards, 2);
        await Task.WhenAll(Enumerable.Range(0, 1000).Select(number => store.SetAsync($"k{number}", number, life)));
        return store;
    }

    private async Task<long> CountStoredAsync() => (await bench.Etcd.GetAsync(EtcdRange.Prefix("/values/"))).Count;

    private Task AdvanceUntilStoredAsync(int count) => Eventually.Until(
        async () =>
        {
            bench.Time.Advance(TimeSpan.FromMilliseconds(200));
            return await CountStoredAsync() == count;
        },
        "the deletions");

    /// <summary>Counts the reads of a table, and can pretend that it lacks the last write.</summary>
    private sealed class WatchedTable : ILocalTable
    {
        private ILocalTable inner = null!;

        public int Reads { get; set; }

        public bool IsBehind { get; set; }

        public WatchedTable Wrap(ILocalTable table)
        {
            inner = table;
            return this;
        }

        public (long Generation, long Sequence) StampOf(string shard) => IsBehind ? default : inner.StampOf(shard);

        public void Read(byte[] first, byte[]? end, TableVisitor visit)
        {
            Reads++;
            inner.Read(first, end, visit);
        }

        public List<(long Ms, byte[] Key)> FindDue((ulong First, ulong Last) hashes, (long Ms, byte[]? Key) after, long untilMs, int count) =>
            inner.FindDue(hashes, after, untilMs, count);

        public void ProposeTogether(Action startWrites) => inner.ProposeTogether(startWrites);
    }
}
