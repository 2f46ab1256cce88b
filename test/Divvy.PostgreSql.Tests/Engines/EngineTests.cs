using System.Text;
using Divvy.Client.Etcd;
using Divvy.Client.Servers;
using Divvy.Client.Storage;
using Divvy.Coordination;
using Divvy.Coordination.Layout;
using Divvy.Core.Assignment;
using Divvy.Core.Keys;
using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Divvy.Testing;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Divvy.TestKit.Databases;
using Divvy.TestKit.Etcd;

namespace Divvy.PostgreSql.Tests.Engines;

/// <summary>What every <see cref="IStateEngine"/> must do.</summary>
public sealed class EngineTests(Postgres postgres, StoreFixture stores)
    : IClassFixture<Postgres>, IClassFixture<StoreFixture>, IAsyncLifetime
{
    private static readonly HashRange Low = HashRange.Equal(0, 2);
    private static readonly HashRange High = HashRange.Equal(1, 2);

    private readonly Owners owners = new();
    private readonly string space = $"space-{Guid.NewGuid():N}";
    private readonly List<ShardClaim> issued = [];
    private IStateEngine engine = null!;
    private IEtcdClient? records;
    private long sequence;

    /// <summary>Where a peer is missing, other tests say so.</summary>
    public static TheoryData<string> Engines =>
    [
        "memory", "embedded", .. EtcdBinary.SkipReason is null ? ["etcd"] : (string[])[],
        .. InstalledFactAttribute.Find("initdb") is null ? (string[])[] : ["postgresql"],
    ];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await owners.DisposeAsync();

    [Theory, MemberData(nameof(Engines))]
    public async Task Values_AnyKeysAndBytes_AreReadAsWritten(string kind)
    {
        await StartAsync(kind);
        var (owner, dice, model) = (await ClaimAsync(1), new Random(7), new Dictionary<StateKey, string>());
        string[] parts = ["a", "A", "/", "%2F", "\0", "\u0001", "0", "1", ":", "é", "😀", "'", " "];
        byte[][] values = [[], [0], [0xff, 0xfe], .. new[] { "1", "{\"b\": 1, \"a\":2.50}", "\"\\u0000\"", "\"\\ud800\"", "1e99999", "{", "é" }.Select(Encoding.UTF8.GetBytes)];
        for (var round = 0; round < 45; round++)
        {
            var changes = Enumerable.Range(0, 100).Select(_ => new StateKey(Text(), Text())).Distinct().Select(key =>
                dice.Next(5) == 0 ? new StateEntry(key, null) : new(key, dice.GetItems(values, 1)[0], dice.Next(3))).ToArray();
            (await owner.CommitAsync(changes)).ShouldBeTrue();
            foreach (var change in changes)
                _ = change.Value is null ? model.Remove(change.Key) : (model[change.Key] = Describe(change)) is null;
        }

        var all = await ScanAsync(owner.Claim);
        all.Count.ShouldBeGreaterThan(1_000);
        all.Select(Describe).Order(StringComparer.Ordinal).ShouldBe(model.Values.Order(StringComparer.Ordinal));
        all.Select(one => KeyHash.Of(one.Key.Key)).ShouldBeInOrder();
        string[] keys = [.. model.Keys.Select(key => key.Key).Distinct().Take(250), "missing"];
        (await engine.ReadAsync(owner.Claim, keys, default)).Entries.Select(Describe).Order(StringComparer.Ordinal)
            .ShouldBe(model.Where(one => keys.Contains(one.Key.Key)).Select(one => one.Value).Order(StringComparer.Ordinal));
        (await ScanAsync(owner.Claim, $"{High.Start:x16}")).Select(Describe)
            .ShouldBe(all.Where(one => High.Contains(KeyHash.Of(one.Key.Key))).Select(Describe));

        string Text() => string.Concat(dice.GetItems(parts, dice.Next(4)));
    }

    [Theory, MemberData(nameof(Engines))]
    public async Task Read_OneKeyLargerThanAPage_ReturnsAllItsValues(string kind)
    {
        await StartAsync(kind);
        var owner = await ClaimAsync(1);
        for (var name = 0; name < 7; name++)
            await owner.CommitAsync(new StateEntry(new("large", $"{name}"), new byte[900_000]));
        for (var hundred = 0; hundred < 12; hundred++)
            await owner.CommitAsync([.. Enumerable.Range(hundred * 100, 100).Select(name => Entry(new("many", $"{name}"), "1"))]);

        (await engine.ReadAsync(owner.Claim, ["many", "large"], default)).Entries.DistinctBy(one => one.Key).Count().ShouldBe(1_207);
        (await ScanAsync(owner.Claim)).Count.ShouldBe(1_207);
    }

    [Theory, MemberData(nameof(Engines))]
    public async Task Claim_OfALaterOwner_FencesTheFormerAndReturnsItsStamp(string kind)
    {
        await StartAsync(kind);
        var former = await ClaimAsync(1);
        await former.CommitAsync(Entry("a", "1"));

        var next = await ClaimAsync(2);

        (former.Replaced, next.Replaced).ShouldBe((default, new WriteStamp(1, former.Last)));
        (await former.CommitAsync(Entry("a", "2"), Entry("b", "2"))).ShouldBeFalse();
        await Owners.FailsAsync(ReclaimAsync(former), ShardStoreFailure.NotOwner, "later owner");
        (await next.ReadAsync("a", "b")).ShouldBe(["1"]);
        (await engine.ScanAsync(next.Claim, "", default)).Stamp.ShouldBe(new WriteStamp(2, next.Last));
    }

    [Theory, MemberData(nameof(Engines))]
    public async Task Commit_Repeated_SucceedsButALateCopyChangesNothing(string kind)
    {
        await StartAsync(kind);
        var owner = await ClaimAsync(1);
        var first = new StateBatch(owner.Last, owner.Last = ++sequence, [Entry("a", "1")]);

        (await engine.CommitAsync(owner.Claim, first, default)).ShouldBeTrue();
        (await engine.CommitAsync(owner.Claim, first, default)).ShouldBeTrue();
        await owner.CommitAsync(Entry("a", "2"));
        (await engine.CommitAsync(owner.Claim, first, default)).ShouldBeFalse();
        var unsent = new StateBatch(owner.Last, ++sequence, [Entry("a", "3")]);
        await ReclaimAsync(owner);

        (await engine.CommitAsync(owner.Claim, unsent, default)).ShouldBeFalse();
        (await owner.ReadAsync("a")).ShouldBe(["2"]);
    }

    [Theory, MemberData(nameof(Engines))]
    public async Task Claim_SplitsAndMerges_FenceParentsAndKeepValues(string kind)
    {
        await StartAsync(kind);
        var (low, high) = (KeyIn(Low), KeyIn(High));
        var parent = await ClaimAsync(1);
        await parent.CommitAsync(Entry(low, "1"), Entry(high, "1"));

        var right = await ClaimAsync(2, High);
        (await parent.CommitAsync(Entry(low, "parent"))).ShouldBeFalse();
        var left = await ClaimAsync(2, Low);
        (await Task.WhenAll(left.CommitAsync(Entry(low, "2")), parent.CommitAsync(Entry(low, "parent")), right.CommitAsync(Entry(high, "3"))))
            .ShouldBe([true, false, true]);
        (await ScanAsync(right.Claim)).Single().Key.ShouldBe(high);
        var merged = await ClaimAsync(3);
        (await left.CommitAsync(Entry(low, "child"))).ShouldBeFalse();
        (await merged.ReadAsync(low, high)).Order().ShouldBe(["2", "3"]);
        await ClaimAsync(4, HashRange.Equal(1, 3));

        await Owners.FailsAsync(ReclaimAsync(left), ShardStoreFailure.NotOwner);
        await Owners.FailsAsync(ReclaimAsync(merged), ShardStoreFailure.NotOwner);
        (await merged.CommitAsync(Entry(low, "merged"))).ShouldBeFalse();
    }

    [Theory, MemberData(nameof(Engines))]
    public async Task FindDue_SomeHaveExpired_FindsOnlyThoseOfTheShard(string kind)
    {
        await StartAsync(kind);
        var (left, right, key) = (await ClaimAsync(1, Low), await ClaimAsync(1, High), KeyIn(Low));
        await left.CommitAsync([.. new long[] { 0, 99, 100, 101 }.Select(at => Entry(new(key, $"{at}"), "1") with { ExpiresMs = at })]);
        await right.CommitAsync(Entry(KeyIn(High), "1") with { ExpiresMs = 1 });

        var due = await engine.FindDueAsync(left.Claim, 0, 100, "", default);

        due.Entries.Select(one => one.Key.Name).Order().ShouldBe(["100", "99"]);
        due.Next.ShouldBeEmpty();
        (await engine.FindDueAsync(left.Claim, 99, 101, "", default)).Entries.Select(one => one.Key.Name).Order().ShouldBe(["100", "101"]);
    }

    [Theory, MemberData(nameof(Engines))]
    public async Task FindDue_ManyOfOneKeyAtOneTime_PagesThroughAllOnce(string kind)
    {
        await StartAsync(kind);
        var (owner, key) = (await ClaimAsync(1, Low), KeyIn(Low));
        string[] names = [.. Enumerable.Range(1000, 1200).Select(number => $"{number}")];
        foreach (var some in names.Chunk(100))
            await owner.CommitAsync([.. some.Select(name => Entry(new(key, name), "1") with { ExpiresMs = 7 })]);

        var (found, from) = (new List<string>(), "");
        do
        {
            var page = await engine.FindDueAsync(owner.Claim, 6, 7, from, default);
            found.AddRange(page.Entries.Select(one => one.Key.Name));
            from = page.Next;
        }
        while (from.Length > 0 && found.Count <= names.Length);

        found.Order().ShouldBe(names);
    }

    private static StateEntry Entry(StateKey key, string value) => new(key, Encoding.UTF8.GetBytes(value));

    private static string Describe(StateEntry entry) =>
        $"{entry.Key.Key}|{entry.Key.Name}|{Convert.ToHexString(entry.Value!.Value.Span)}|{entry.ExpiresMs}";

    private static string KeyIn(HashRange range) =>
        Enumerable.Range(0, 100).Select(number => $"key-{number}").First(key => range.Contains(KeyHash.Of(key)));

    private async Task StartAsync(string kind)
    {
        if (kind is "memory" or "postgresql")
        {
            engine = kind == "memory" ? new InMemoryEngine() : owners.Connect(postgres.Connection, "divvy");
            return;
        }

        // The server does not run, so the test writes the shards' records.
        records = await stores.ClientAsync(kind == "etcd" ? StoreKind.Etcd : StoreKind.Embedded);
        var services = new RpcServices();
        owners.Own(new CoordinationServer(new() { ServerId = "server" }, records)).MapTo(services);
        engine = new ServerEngine(new ServerChannels([new InProcessChannel(services)]));
    }

    private async Task<Owner> ClaimAsync(long generation, HashRange range = default)
    {
        var claim = new ShardClaim(space, new(range.ToString()), range, new(generation));
        if (records is not null)
        {
            foreach (var replaced in issued.Where(one => one.Range.Overlaps(range)))
                await records.DeleteAsync(EtcdRange.Key($"/shards/{space}/{replaced.Shard}"));
            var record = new ShardRecord { Shard = claim.Shard, Range = range, Generation = claim.Generation };
            await records.PutAsync($"/shards/{space}/{claim.Shard}", StoreCodec.Encode(record));
            issued.Add(claim);
        }

        var owner = new Owner(this, claim);
        await ReclaimAsync(owner);
        return owner;
    }

    private async Task ReclaimAsync(Owner owner)
    {
        owner.Replaced = await engine.ClaimAsync(owner.Claim, ++sequence, default);
        owner.Last = sequence;
    }

    private async Task<List<StateEntry>> ScanAsync(ShardClaim claim, string from = "")
    {
        var all = new List<StateEntry>();
        do
        {
            var page = await engine.ScanAsync(claim, from, default);
            all.AddRange(page.Entries);
            from = page.Next;
        }
        while (from.Length > 0);
        return all;
    }

    private sealed record Owner(EngineTests Test, ShardClaim Claim)
    {
        public WriteStamp Replaced { get; set; }

        public long Last { get; set; }

        public async Task<bool> CommitAsync(params StateEntry[] changes)
        {
            var batch = new StateBatch(Last, ++Test.sequence, changes);
            var isStored = await Test.engine.CommitAsync(Claim, batch, default);
            Last = isStored ? batch.Sequence : Last;
            return isStored;
        }

        public async Task<IEnumerable<string>> ReadAsync(params string[] keys) =>
            (await Test.engine.ReadAsync(Claim, keys, default)).Entries.Select(one => Encoding.UTF8.GetString(one.Value!.Value.Span));
    }
}
