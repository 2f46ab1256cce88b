using System.Text;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.Entities.Protocol;
using Divvy.Entities.Tests.Fixtures;
using Divvy.Rpc.Sharding;
using Divvy.StorageFormats;
using Divvy.StorageFormats.Shapes;
using Divvy.TestKit;
using Divvy.TestKit.Databases;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>The size, the budget and the erasure of the receipts of idempotency keys.</summary>
[Trait("Category", "Slow")]
public sealed class KeyReceiptTests(Postgres postgres) : IClassFixture<Postgres>
{
    [Theory]
    [InlineData(ValueLoading.Resident, false)]
    [InlineData(ValueLoading.Resident, true)]
    [InlineData(ValueLoading.OnDemand, false)]
    [InlineData(ValueLoading.OnDemand, true)]
    public async Task Receipts_AreSmall_FollowTheirShard_AndAreDeletedAfterTheRetention(ValueLoading loading, bool hasDatabase)
    {
        await using var world = await StartAsync(loading: loading, database: hasDatabase ? postgres.Connection : null);
        var key = $"account-{(int)loading}{(hasDatabase ? 1 : 0)}";
        await Task.WhenAll(Enumerable.Range(0, 300).Select(number => AddAsync(world, key, number)));
        var last = await AddAsync(world, key, 300);
        await world.Cluster.MoveAsync(key);

        (await AddAsync(world, key, 300), await world.ClientFor(key).Get<Cashbox>(key).SumAsync()).ShouldBe((last, 301));
        var receipts = (await world.ExportAsync()).FindAll(one => one.Key.Key == key && Bookkeeping.IsKeyReceipt(one.Key.Name));
        receipts.Count.ShouldBe(301);
        receipts.ShouldAllBe(one => SpaceUse.RoomOf(one.Key, one.Value!.Value.Length) <= 120);
        (await world.ValuesAsync(key, ValueKind.Once, nameof(Cashbox))).Keys.ShouldBe(["~secret"]);
        (world.ShardsOf(key).Budget?.UsedBytes ?? 0).ShouldBeLessThan(5000);

        await world.AdvanceAsync(TimeSpan.FromMinutes(63));
        var shard = world.ShardsOf(key).Require(KeyHash.Of(key));
        await Eventually.Until(
            async () =>
            {
                await world.AdvanceAsync(TimeSpan.FromSeconds(1));
                var page = await shard.Engine.ScanAsync(shard.Claim, "", default);
                return !page.Entries.Any(one => one.Key.Key == key && Bookkeeping.IsKeyReceipt(one.Key.Name));
            },
            "the deletion of the receipts");
        (await AddAsync(world, key, 300)).ShouldBe(302);
    }

    [Fact]
    public async Task Servers_ReadAKeyWithoutItsReceipts_AndAReceiptAlone()
    {
        await using var world = await StartAsync();
        await Task.WhenAll(Enumerable.Range(0, 200).Select(number => AddAsync(world, "ä/𝒜", number)));
        var stored = (await world.ExportAsync()).ConvertAll(one => one.Key).FindAll(one => one.Key == "ä/𝒜");
        var receipts = stored.FindAll(one => Bookkeeping.IsKeyReceipt(one.Name));
        var shard = world.ShardsOf("ä/𝒜").Require(KeyHash.Of("ä/𝒜"));

        var page = await shard.ReadPartsAsync([.. receipts[80..], new("ä/𝒜"), new("ä/𝒜", $"{receipts[0].Name}x")]);

        page.Entries.Select(one => one.Key).ShouldBe(stored.Except(receipts[..80]), ignoreOrder: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Receipts_ThatAreWrittenDuringAMove_ArriveWithTheOthers(bool hasDatabase)
    {
        await using var world = await StartAsync(database: hasDatabase ? postgres.Connection : null);
        var key = $"moved-{hasDatabase}";
        var count = 0;
        for (var move = 0; move < 4; move++)
        {
            var moving = world.Cluster.MoveAsync(key);
            do
            {
                await AddAsync(world, key, count++);
            }
            while (!moving.IsCompleted);
            await moving;
        }

        var repeats = await Task.WhenAll(Enumerable.Range(0, count).Select(number => AddAsync(world, key, number)));

        repeats.ShouldBe(Enumerable.Range(1, count).Select(sum => (long)sum));
    }

    [Fact]
    public async Task BusyEntity_UsesTheFreeSpace_AndAtTheLimitOnlyItsNewKeysAreRejected()
    {
        await using var world = await StartAsync(options => options.MaxIdempotencyBytes = 20_000);
        var quiet = world.KeyAwayFrom("hot");
        var stored = 0;

        var failure = await Should.ThrowAsync<EntityException>(async () =>
        {
            while (stored < 1000)
                stored = (int)await AddAsync(world, "hot", stored);
        });

        stored.ShouldBeInRange(20_000 / 120, 20_000 / 80);
        (failure.Failure, failure.MayHaveRun).ShouldBe((EntityFailure.Overloaded, false));
        failure.Message.ShouldContain("MaxIdempotencyBytes");
        ShardOf(world, "hot").KeySpace.Forecast().ShouldBe(TimeSpan.Zero);
        (await AddAsync(world, "hot", 0), await AddAsync(world, quiet, 0)).ShouldBe((1, 1));
        (await world.ClientFor("hot").Get<Cashbox>("hot").AddAsync(1)).ShouldBe(stored + 1);

        // The other instance learns of that as soon as one of its own shards is busy.
        for (var number = 1; number < 40; number++)
            await Record.ExceptionAsync(() => AddAsync(world, quiet, number));
        await Eventually.Until(
            async () =>
            {
                await world.AdvanceAsync(TimeSpan.FromSeconds(1));
                return ShardOf(world, quiet).KeySpace.RejectReceipt() is not null;
            },
            "the count of the other instance");
    }

    [Fact]
    public async Task Receipts_DoNotCountTowardsTheLimitOfTheirShard()
    {
        await using var world = await StartAsync(
            options => options.MaxIdempotencyBytes = 10 << 20, more: services => services.AddShardStore(World.Space, store => store.MaxBytes = 1 << 20));
        var box = world.ClientFor("hot").Get<Cashbox>("hot");

        for (var number = 0; number < 30; number++)
            await box.WithIdempotencyKey($"{number}").EchoAsync(new('x', 100_000));

        await box.CloseAsync(new('x', 100_000));
        (await box.WithIdempotencyKey("0").EchoAsync(new('x', 100_000))).Length.ShouldBe(100_000);
    }

    [Fact]
    public async Task Keys_OfManyEntities_ReachTheirOwnLimit_AndNotThatOfValues()
    {
        await using var world = await StartAsync(
            options => options.MaxIdempotencyBytes = 40_000, more: services => services.AddShardStore(World.Space, store => store.MaxBytes = 1 << 20));
        var rejected = 0;

        for (var number = 0; number < 300; number++)
        {
            var box = world.ClientFor($"{number}").Get<Cashbox>($"{number}").WithIdempotencyKey("one");
            rejected += await Record.ExceptionAsync(() => box.EchoAsync("a")) is EntityException { Failure: EntityFailure.Overloaded } ? 1 : 0;
        }

        rejected.ShouldBeGreaterThan(50);
        (await world.ClientFor("1").Get<Cashbox>("1").AddAsync(1)).ShouldBe(1);
    }

    [Fact]
    public async Task Keys_ThatHaveMovedWithTheirShard_StillCount()
    {
        await using var world = await StartAsync(options => options.MaxIdempotencyBytes = 20_000);
        var other = world.KeyAwayFrom("hot");
        for (var number = 0; number < 150; number++)
            await AddAsync(world, "hot", number);
        await world.Cluster.MoveAsync("hot");
        for (var number = 0; number < 40; number++)
            await AddAsync(world, other, number);

        await Eventually.Until(
            async () =>
            {
                await world.AdvanceAsync(TimeSpan.FromSeconds(1));
                return ShardOf(world, other).Context.KeySpace.Bytes > 15_000;
            },
            "the count of the moved shard");
    }

    [Fact]
    public async Task Calls_ThatThrow_TakeNoSpace()
    {
        await using var world = await StartAsync();
        world.Script.Fail("add 1");

        for (var number = 0; number < 10; number++)
            await Should.ThrowAsync<EntityException>(AddAsync(world, "a", number));

        (await world.ExportAsync()).Count(one => Bookkeeping.IsKeyReceipt(one.Key.Name)).ShouldBe(1);
    }

    [Fact]
    public async Task Deletion_LeavesNothingFromWhichAResultCanBeRead()
    {
        await using var world = await StartAsync();
        var box = world.ClientFor("a").Get<Cashbox>("a");
        await box.WithIdempotencyKey("one").EchoAsync("private");
        await box.WithIdempotencyKey("two").CloseAsync("private");
        var secret = ReceiptSeal.ReadSecret((await world.ValuesAsync("a", ValueKind.Once, nameof(Cashbox)))["~secret"]);
        secret.Length.ShouldBe(ReceiptSeal.SecretBytes);

        await box.RemoveAsync();
        await world.Cluster.WaitForEntitiesAsync();

        var stored = string.Concat((await world.ExportAsync()).Select(one => Encoding.Latin1.GetString(one.Value!.Value.Span)));
        stored.ShouldNotContain("private");
        stored.ShouldNotContain(Encoding.Latin1.GetString(secret.Span));
        (await Should.ThrowAsync<EntityException>(box.WithIdempotencyKey("one").EchoAsync("private"))).Failure.ShouldBe(EntityFailure.OutcomeUnknown);
        await box.WithIdempotencyKey("two").CloseAsync("private");
        (await world.ClientFor("a").ExistsAsync(box)).ShouldBeFalse();
    }

    [Fact]
    public async Task Method_ThatFirstNeedsItsIdentifierLater_HasTheSameOneInEveryRun()
    {
        await using var world = await StartAsync();
        var box = world.ClientFor("a").Get<Cashbox>("a");
        await box.WithIdempotencyKey("one").IdentifyAsync(withId: false);
        world.Cluster.OwnerOf("a").Services.GetRequiredKeyedService<EntityHost>(World.Space).Shards.First().Context.UsesSeed.Values.ShouldBe([false]);
        var first = await box.WithIdempotencyKey("two").IdentifyAsync(withId: true);
        await world.AdvanceAsync(TimeSpan.FromHours(2));

        (await box.WithIdempotencyKey("two").IdentifyAsync(withId: true)).ShouldNotBe(first);
        (world.Script.RunsOf($"identified {first}"), await box.SumAsync()).ShouldBe((1, 3));
        world.Log.Text.ShouldNotContain("Identify");
    }

    [Theory]
    [InlineData(ValueLoading.Resident)]
    [InlineData(ValueLoading.OnDemand)]
    public async Task Receipt_BesideAnOlderOwner_HasTheFullForm(ValueLoading loading)
    {
        await using var world = await StartAsync(loading: loading);
        await AddAsync(world, "a", -1);
        world.Cluster.OwnerOf("a").Services.GetRequiredKeyedService<EntityTransport>(World.Space).OlderInstances.ObserveOwner(EntityRequest.KeysProtocol - 1);
        (await AddAsync(world, "a", -1)).ShouldBe(1);

        var sum = await AddAsync(world, "a", 1);

        (await world.ValuesAsync("a", ValueKind.Once, nameof(Cashbox))).Keys.ShouldContain(ValueNames.Digest("key/1"));
        (await AddAsync(world, "a", 1)).ShouldBe(sum);
    }

    [Fact]
    public void RecordOfShapes_RemembersASessionOfVersion4_AlsoAfterItHasEnded()
    {
        var time = new ManualTimeProvider();
        var reading = new ShapeReading([], []) { NowMs = time.GetUtcNow().ToUnixTimeMilliseconds() };
        var current = new ShapeRecord { Sessions = { new AdmittedSession { WritesMarks = true } } };
        var record = reading.NoteVersion4(current, stored: new() { Sessions = { new AdmittedSession() } });
        var older = new OlderInstances(time, TimeSpan.FromHours(1)) { ReadVersion4Ms = () => record.Version4UntilMs };

        reading.NoteVersion4(current, current).ShouldBeSameAs(current);
        time.Advance(TimeSpan.FromMinutes(61));
        older.MayLackKeyReceipts.ShouldBeTrue();
        time.Advance(TimeSpan.FromMinutes(2));
        older.MayLackKeyReceipts.ShouldBeFalse();
    }

    [Fact]
    public async Task Import_OfVersion4_CountsAsASessionOfThatVersion()
    {
        await using var world = await StartAsync();
        var services = world.Cluster.OwnerOf("a").Services;
        var shards = world.ShardsOf("a");
        var exported = ShapeImport.Detach(shards.Shapes.Record!);
        exported.Sessions[0].WritesMarks = false;
        var order = new ShapesOrder { Exported = ByteString.CopyFrom(exported.Pack()) };

        var response = await new OperatorShapes(services.GetRequiredKeyedService<ShardHost>(World.Space), shards).RunAsync(order, default);

        response.Outcome.ShouldBe(OperatorOutcome.Done, response.Cause);
        await shards.ShapeGuard!.RefreshAsync(default);
        shards.Shapes.Record!.Version4UntilMs.ShouldBeGreaterThan(shards.Time.GetUtcNow().ToUnixTimeMilliseconds());
    }

    private static Task<long> AddAsync(World world, string key, int number) => world.ClientFor(key).Get<Cashbox>(key).WithIdempotencyKey($"{number}").AddAsync(1);

    private static EntityShard ShardOf(World world, string key) => (EntityShard)world.ShardsOf(key).Require(KeyHash.Of(key)).Worker!;

    private static Task<World> StartAsync(
        Action<EntityOptions>? options = null, ValueLoading loading = ValueLoading.Resident, string? database = null, Action<IServiceCollection>? more = null) =>
        World.StartAsync(2, options, loading, new Action<IServiceCollection>(services => services.AddEntity<Cashbox>()) + more, database);
}
