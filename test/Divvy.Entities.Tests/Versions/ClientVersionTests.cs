using Divvy.Client.Hosting;
using Divvy.Client.Routing;
using Divvy.Client.Storage;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests.Versions;

/// <summary>A process that hosts nothing calls instances whose types differ from its own.</summary>
[Trait("Category", "Slow")]
public sealed class ClientVersionTests : IAsyncLifetime
{
    private const string Space = "lamps";

    private LocalCluster cluster = null!;

    public enum Color { Red, Green }

    public enum Tint { Blue, Green, Red }

    [EntityName("Lamp")]
    public interface IOldLamp : IEntityContract<Color>
    {
        string Paint(Color color);

        Watts Power();

        int Subtract(int first, int second);
    }

    [EntityName("Lamp")]
    public interface INewLamp : IEntityContract<Tint>
    {
        string Paint(Tint color);

        Milliwatts Power();

        int Subtract(int second, int first);
    }

    public async Task InitializeAsync() => cluster = await LocalCluster.StartAsync(Space, shards: 1);

    public Task DisposeAsync() => cluster.DisposeAsync().AsTask();

    [Fact]
    public async Task RenumberedEnum_KeepsItsMeaningInCallsBatchesAndEvents()
    {
        await HostAsync<OldLamp>();
        var client = await ClientAsync();
        var lamp = client.Get<INewLamp>("a");
        var batch = client.CreateBatch<INewLamp>("log");
        batch.Add("a", new(1), entity => entity.Paint(Tint.Red));

        (await lamp.PaintAsync(Tint.Red)).ShouldBe("Red");
        await batch.DeliverAsync();

        (await lamp.ReadEventsAsync(after: 0).Take(2).Select(one => one.Value).ToListAsync()).ShouldBe([Tint.Red, Tint.Red]);
        (await FailureOfAsync(lamp.PaintAsync(Tint.Blue))).ShouldContain("No instance knows Tint.Blue");
    }

    [Fact]
    public async Task CallThatWouldBeMisread_IsNotSent()
    {
        await HostAsync<OldLamp>();
        var lamp = (await ClientAsync()).Get<INewLamp>("a");

        (await FailureOfAsync(lamp.PowerAsync())).ShouldContain("in the result of Lamp.Power");
        (await FailureOfAsync(lamp.SubtractAsync(1, 2))).ShouldContain("in the arguments of Lamp.Subtract");
        (await (await ClientAsync(Migrate)).Get<INewLamp>("a").PowerAsync()).Milli.ShouldBe(60_000);
    }

    [Fact]
    public async Task Client_ThatOutlivesAMigration_ReadsNoWrongResult()
    {
        var first = await HostAsync<OldLamp>();
        var client = await ClientAsync();
        (await client.Get<IOldLamp>("a").WithIdempotencyKey("k").PowerAsync()).Whole.ShouldBe(60);
        await cluster.EndInstanceAsync(first, isKilled: false);
        await HostAsync<NewLamp>(Migrate);

        (await Should.ThrowAsync<EntityException>(client.Get<IOldLamp>("a").PowerAsync())).Failure.ShouldBe(EntityFailure.Unreadable);
        (await client.Get<IOldLamp>("a").PaintAsync(Color.Red)).ShouldBe("Red");
        (await client.Get<INewLamp>("a").PowerAsync()).Milli.ShouldBe(60_000);
        var repeat = client.Get<INewLamp>("a").WithIdempotencyKey("k").PowerAsync();
        (await Should.ThrowAsync<EntityException>(repeat)).Message.ShouldContain("migration");
    }

    private static void Migrate(ShardStoreOptions store) => store.AddMigration<Watts, Milliwatts>(old => new(old.Whole * 1000));

    private static async Task<string> FailureOfAsync(Task call)
    {
        var failure = await Should.ThrowAsync<EntityException>(call);
        failure.Failure.ShouldBe(EntityFailure.Unreadable);
        failure.MayHaveRun.ShouldBeFalse();
        return failure.Message;
    }

    private Task<WebApplication> HostAsync<T>(Action<ShardStoreOptions>? declare = null)
        where T : Entity
    {
        var builder = TestApplication.CreateBuilder();
        builder.Services.AddShardStore(Space, declare).AddEntity<T>().Configure<ShardHostOptions>(Space, host => host.Servers = [cluster.Address]);
        return cluster.RunAsync(builder);
    }

    private async Task<EntityClient> ClientAsync(Action<ShardStoreOptions>? declare = null)
    {
        var builder = TestApplication.CreateBuilder();
        builder.Services.AddShardRouter(Space, router => router.Servers = [cluster.Address]);
        builder.Services.AddEntityClient(Space).Configure<ShardStoreOptions>(Space, store => declare?.Invoke(store));
        return (await cluster.RunAsync(builder)).Services.GetRequiredService<EntityClient>();
    }

    public sealed record Watts(int Whole);

    public sealed record Milliwatts(int Milli);

    [EntityName("Lamp")]
    public sealed class OldLamp : Entity<int, Color>
    {
        public string Paint(Color color)
        {
            Publish(color);
            return $"{color}";
        }

        public Watts Power() => new(State + 60);

        public int Subtract(int first, int second) => State + first - second;
    }

    [EntityName("Lamp")]
    public sealed class NewLamp : Entity<int, Tint>
    {
        public string Paint(Tint color)
        {
            Publish(color);
            return $"{color}";
        }

        public Milliwatts Power() => new(State + 60_000);
    }
}
