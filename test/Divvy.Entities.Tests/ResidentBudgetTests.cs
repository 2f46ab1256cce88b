using Divvy.Client.Storage;
using Divvy.Entities.Tests.Fixtures;
using Divvy.TestKit;
using Divvy.TestKit.Databases;

namespace Divvy.Entities.Tests;

[Trait("Category", "Slow")]
public sealed class ResidentBudgetTests(Postgres postgres) : IClassFixture<Postgres>
{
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
