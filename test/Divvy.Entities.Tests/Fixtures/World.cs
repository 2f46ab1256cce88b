using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.StorageFormats;
using Divvy.Testing;
using Divvy.TestKit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Entities.Tests.Fixtures;

/// <summary>The sample application with <see cref="Probe"/>, as a cluster on virtual time.</summary>
internal sealed class World : IAsyncDisposable
{
    public const string Space = "demo";

    private const int Shards = 4;

    public TestCluster Cluster { get; private set; } = null!;

    public JumpingClock Clock { get; } = new();

    public Script Script { get; } = new();

    public Attempts Attempts { get; } = new();

    public Programs Programs { get; } = new();

    public ShelfCode ShelfCode { get; } = new();

    public CollectedLog Log { get; } = new(LogLevel.Warning);

    public static async Task<World> StartAsync(
        int instances = 2,
        Action<EntityOptions>? options = null,
        ValueLoading loading = ValueLoading.Resident,
        Action<IServiceCollection>? more = null,
        string? database = null)
    {
        var world = new World();
        world.Cluster = await TestCluster.StartAsync<Account>(instances, cluster =>
        {
            (cluster.TimeProvider, cluster.Shards, cluster.UseDatabase) = (world.Clock, Shards, database is not null);
            cluster.ConfigureWebHost = host => host.ConfigureServices(services =>
            {
                services.AddSingleton(world.Programs).AddEntity<Scripted>().AddSingleton(world.ShelfCode).AddEntity<Shelf>().AddEntity<Biller>();
                services.AddEntityClient(Space, entities => entities.RerunPatience = TimeSpan.FromMilliseconds(50));
                services.AddSingleton(world.Script).AddScoped<Scoped>().AddEntity<Probe>().AddEntityClient(Space, options);
                services.AddSingleton(world.Attempts).AddEntity<Clerk>().AddEffect<Outside>().AddEffect<Feed>(feed => feed.IsOrdered = true);
                services.AddShardStore(Space, store => (store.Loading, store.ConnectionString) = (loading, database));
                services.AddLogging(logging => logging.ClearProviders().AddProvider(world.Log));
                more?.Invoke(services);
            });
        });
        // Calls that wait for their route continue in any order.
        await Eventually.Until(() => world.Cluster.Instances.All(KnowsAllOwners), "the routing tables");
        return world;
    }

    /// <summary>The client of an instance that does not own the key, if there is one.</summary>
    public EntityClient ClientFor(string key) =>
        (Cluster.Instances.FirstOrDefault(one => one != Cluster.OwnerOf(key)) ?? Cluster.Instances[0]).Services.GetRequiredService<EntityClient>();

    public EntityRef<Probe> this[string key] => ClientFor(key).Get<Probe>(key);

    public EntityRef<Scripted> Scripted(string key) => ClientFor(key).Get<Scripted>(key);

    public EntityRef<Biller> Biller(string key) => ClientFor(key).Get<Biller>(key);

    public EntityRef<Clerk> Clerk(string key) => ClientFor(key).Get<Clerk>(key);

    /// <summary>A key that another instance owns.</summary>
    public string KeyAwayFrom(string key) =>
        Enumerable.Range(0, 1000).Select(number => $"key-{number}").First(other => Cluster.OwnerOf(other) != Cluster.OwnerOf(key));

    /// <summary>Has the parked messages of an entity tried once more, as an operator does.</summary>
    public async Task RetryParkedAsync(string key, string type)
    {
        foreach (var id in (await ValuesAsync(key, ValueKind.Parked, type)).Keys)
        {
            var (order, expiresMs) = EntityItem.RetryOrder(type, id);
            await WriteAsync(key, order, EntryCodec.Decode(default, expiresMs));
        }

        await Cluster.WaitForEntitiesAsync();
    }

    public OpenShards ShardsOf(string key) => Cluster.OwnerOf(key).Services.GetRequiredKeyedService<OpenShards>(Space);

    /// <summary>The values of a kind that an entity has stored, by the rest of their names.</summary>
    public async Task<Dictionary<string, StoredValue>> ValuesAsync(string key, ValueKind kind, string type = nameof(Probe)) =>
        await ShardsOf(key).Require(KeyHash.Of(key)).UseAsync(key, ValueNames.Of(type, kind), (shard, prefix) =>
        {
            using var view = shard.View();
            return view.From(new(key, prefix), prefix).ToDictionary(one => one.Key.Name[prefix.Length..], one => one.Value);
        }, default);

    public Task WriteAsync(string key, string name, StoredValue? value) => new RawValues(ShardsOf(key)).WriteAsync(new(key, name), value, default);

    public Task AdvanceAsync(TimeSpan by)
    {
        Clock.Advance(by);
        return Cluster.WaitForEntitiesAsync();
    }

    public async Task AdvanceAsync(TimeSpan by, int times)
    {
        await Cluster.WaitForEntitiesAsync();
        for (; times > 0; times--)
            await AdvanceAsync(by);
    }

    public Task EnteredAsync(string step, int times = 1) => Eventually.Until(() => Script.RunsOf(step) >= times, $"the step {step}");

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    private static bool KnowsAllOwners(TestInstance instance)
    {
        var table = instance.Services.GetRequiredKeyedService<HostRouting>(Space).Router.Table;
        return table.Count == Shards && table.Entries.All(entry => entry.Address is not null);
    }
}
