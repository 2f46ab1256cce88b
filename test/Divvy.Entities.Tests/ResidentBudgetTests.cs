using Divvy.Client.Storage;
using Divvy.Entities.Tests.Fixtures;
using Divvy.TestKit;
using Divvy.TestKit.Databases;

namespace Divvy.Entities.Tests;

[Trait("Category", "Slow")]
public sealed class ResidentBudgetTests(Postgres postgres) : IClassFixture<Postgres>
{
    /// <summary>A cluster without disks that starts again does not know which shards a split has created.</summary>
    [InstalledFact("initdb")]
    public async Task Shard_ThatNoSplitHasCreated_BorrowsUntilTheNamespaceIsFull()
    {
        await using var world = await World.StartAsync(
            1, database: postgres.Connection, more: services => services.AddShardStore(World.Space, store => (store.MaxBytes, store.Schema) = (2_100_000, "small")));

        for (var part = 0; part < 10; part++)
            await world.WriteAsync("a", $"{part}", new(new byte[200_000], 0));

        var full = await Should.ThrowAsync<ShardStoreException>(world.WriteAsync("a", "last", new(new byte[200_000], 0)));
        full.Failure.ShouldBe(ShardStoreFailure.Full);
    }

    [InstalledFact("initdb")]
    public async Task Values_OfAnotherInstance_CannotBeBorrowed()
    {
        await using var world = await World.StartAsync(
            database: postgres.Connection, more: services => services.AddShardStore(World.Space, store => store.MaxBytes = 4_000_000));
        var other = world.ShardsOf(world.KeyAwayFrom("a")).Resident;

        await world.WriteAsync("a", "large", new(new byte[200_000], 0));

        await Eventually.Until(() => other.FreeBytes is > 3_750_000 and <= 3_800_000, () => $"less than {other.FreeBytes} free bytes");
    }
}
