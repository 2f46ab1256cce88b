using Divvy.Streams.Consuming;
using Divvy.Streams.Hosting;
using Divvy.Streams.Kinesis;
using Divvy.TestKit.Kinesis.Faithful;

namespace Divvy.WebConsole.Tests.Clusters;

/// <summary>A cluster under load that somebody is paged for. In <c>game</c> an instance is slow, a key is hot, a shard was
/// pinned, and moves to a new instance wait for approval; in <c>carts</c> an instance cannot load shards; <c>billing</c> is
/// behind with a stream that was split. The gateway, the sick instance and a worker talk to another server than the console's.</summary>
internal sealed class BadNight(TestCluster cluster, FaithfulServer kinesis) : IAsyncDisposable
{
    public const string HotKey = "world-cup-final";

    private readonly CancellationTokenSource over = new();
    private readonly KinesisClient stream = new(KinesisClientOptions.ForEmulator(kinesis.Address));
    private Task load = Task.CompletedTask;

    public TestCluster Cluster => cluster;

    /// <summary>The shard that was pinned to game-2.</summary>
    public string Pinned { get; private set; } = "";

    public static async Task<BadNight> StartAsync(int members, int shardsEach)
    {
        var night = new BadNight(await TestCluster.StartAsync(members), await FaithfulServer.StartAsync(new(TimeProvider.System)));
        if (members == 1)
            await night.Cluster.AddServerAsync();
        await night.StartBillingAsync();
        await night.StartGameAsync(shardsEach);
        await night.StartCartsAsync();
        return night;
    }

    /// <summary>Asks a gateway for a hot key and for many others, until it is over.</summary>
    public static async Task LoadAsync(string gateway, string hotKey, CancellationToken over)
    {
        using var http = new HttpClient { BaseAddress = new Uri(gateway) };
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(250));
        var dice = new Random(1);
        while (!over.IsCancellationRequested && await pace.WaitForNextTickAsync(CancellationToken.None))
        {
            var keys = Enumerable.Range(0, dice.Next(40, 60)).Select(one => one % 3 == 0 ? $"player-{dice.Next(dice.Next(900))}" : hotKey);
            Task all = Task.WhenAll(keys.Select(key => http.GetStringAsync($"?key={Uri.EscapeDataString(key)}", over)));
            await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await over.CancelAsync();
        await load;
        await cluster.DisposeAsync();
        stream.Dispose();
        await kinesis.DisposeAsync();
    }

    private async Task StartGameAsync(int each)
    {
        await cluster.SendAsync("namespaces", new { name = "game", shards = 3 * each, moveCooldownMs = 0 });
        await cluster.AddInstanceAsync("game", "game-1", "eu-west-1a", requestMs: 3);
        await cluster.AddInstanceAsync("game", "game-2", "eu-west-1b", requestMs: 5);
        await cluster.AddInstanceAsync("game", "game-3", "eu-west-1c", requestMs: 200);
        await cluster.SettleAsync("game", $"game-1={each} game-2={each} game-3={each}");
        await cluster.SendAsync("namespaces/game", new { approval = true }, "PATCH");
        await cluster.AddInstanceAsync("game", "game-4", "eu-west-1a", requestMs: 3);
        Pinned = (await cluster.ShardsAsync("game")).First(shard => shard.Owner == "game-1").Id;
        await cluster.SendAsync($"namespaces/game/shards/{Pinned}/pin", new { instance = "game-2" });
        await cluster.SettleAsync("game", $"game-1={each - 1} game-2={each + 1} game-3={each}");
        var gateway = await cluster.AddGatewayAsync("game", server: 1);
        load = Task.Run(() => LoadAsync(gateway.Urls.First(), HotKey, over.Token));
    }

    private async Task StartCartsAsync()
    {
        await cluster.SendAsync("namespaces", new { name = "carts", shards = 24 });
        await cluster.AddInstanceAsync("carts", "carts-1", "eu-west-1a");
        await cluster.AddInstanceAsync("carts", "carts-2", "eu-west-1b");
        await cluster.SettleAsync("carts", "carts-1=12 carts-2=12");
        await cluster.AddInstanceAsync("carts", "carts-3", "eu-west-1c", error: "no space left on device", server: 1);
    }

    private async Task StartBillingAsync()
    {
        await stream.CreateStreamAsync("orders", 3, default);
        await stream.SplitShardAsync("orders", "shardId-000000000000", UInt128.MaxValue / 6, default);
        // More than the workers get through while the tests run.
        foreach (var number in Enumerable.Range(0, 200_000))
            kinesis.Service.Put(kinesis.Service.Shard("orders", 1 + (number % 4)), new byte[8]);
        foreach (var server in new[] { 0, 1 })
        {
            await cluster.RunAsync(services => services.AddStreamConsumer<Processor>(options =>
            {
                (options.ApplicationName, options.WorkerId, options.Streams) = ("billing", $"worker-{server + 1}", ["orders"]);
                (options.Kinesis, options.LeaseStore) = (KinesisClientOptions.ForEmulator(kinesis.Address), LeaseStoreKind.Distributor);
                (options.Distributor.Servers, options.Distributor.Token) = ([cluster.AddressOf(server)], TestCluster.Admin);
                (options.GetRecordsLimit, options.ReadInterval) = (20 + (15 * server), TimeSpan.FromMilliseconds(900));
            }));
        }
    }

    private sealed class Processor : IRecordProcessor
    {
        public Task InitializeAsync(ShardStart start, CancellationToken cancellationToken) => Task.CompletedTask;

        public Task ProcessAsync(ProcessorBatch batch, CancellationToken cancellationToken) =>
            batch.Checkpointer.CheckpointAsync(cancellationToken).AsTask();

        public Task LeaseLostAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task ShardEndedAsync(ICheckpointer checkpointer, CancellationToken cancellationToken) =>
            checkpointer.CheckpointAsync(cancellationToken).AsTask();

        public Task ShutdownRequestedAsync(ICheckpointer checkpointer, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
