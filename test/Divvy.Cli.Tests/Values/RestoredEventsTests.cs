using System.Net.ServerSentEvents;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Commands.Output;
using Divvy.Entities;
using Divvy.Server;
using Divvy.Server.Addresses;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Cli.Tests.Values;

/// <summary>After a restore, a subscriber gets a gap, and never skips events that have the numbers of lost ones.</summary>
[Trait("Category", "Slow")]
public sealed class RestoredEventsTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Import_OfAnOlderExport_GivesSubscribersAGap(bool isIntoTheSameCluster)
    {
        await using var source = await ValueCluster.StartAsync("--shards 1");
        await using var other = isIntoTheSameCluster ? null : await ValueCluster.StartAsync("--shards 2");
        source.ConfigureServices = services => services.AddEntity<Ticker>();
        other?.ConfigureServices = source.ConfigureServices;
        var ticker = TickerOf(await source.AddInstanceAsync("a"), "t");
        await TickAsync(ticker, 2);
        var lines = await source.ExportAsync();
        await TickAsync(ticker, 2);
        ticker = other is null ? ticker : TickerOf(await other.AddInstanceAsync("b"), "t");

        await (other ?? source).ImportAsync(lines);
        await TickAsync(ticker, 4);

        var gap = await ReadGapAsync(ticker.ReadEventsAsync(after: 4));
        (await ReadAsync(ticker, gap, 4)).ShouldBe([3, 4, 5, 6]);
        (await ReadAsync(ticker, 0, 2)).ShouldBe([1, 2]);
    }

    [Fact]
    public async Task Import_IntoANewCluster_GivesAGapToTheSubscribersOfAnEntityThatItLacks()
    {
        await using var source = await ValueCluster.StartAsync("--shards 1");
        await using var target = await ValueCluster.StartAsync("--shards 2");
        source.ConfigureServices = services => services.AddEntity<Ticker>();
        target.ConfigureServices = source.ConfigureServices;
        await TickAsync(TickerOf(await source.AddInstanceAsync("a"), "older"), 1);
        var lines = await source.ExportAsync();
        var instance = await target.AddInstanceAsync("b");
        var younger = TickerOf(instance, "younger");

        await target.ImportAsync(lines);
        await TickAsync(younger, 4);

        // This subscriber has got two events in the former cluster, after the export.
        var gap = await ReadGapAsync(younger.ReadEventsAsync(after: 2));
        (await ReadAsync(younger, gap, 4)).ShouldBe([1, 2, 3, 4]);
        (await ReadAsync(younger, 0, 4)).ShouldBe([1, 2, 3, 4]);
        var position = await younger.PositionAsync();
        await target.ImportAsync(lines);
        (await younger.PositionAsync()).ShouldBe(position);
    }

    [Fact]
    public async Task StoreRestore_TwiceFromOneSnapshot_GivesEverySubscriberAGap()
    {
        await using var cluster = new RestorableCluster();
        var instance = await cluster.StartAsync();
        var older = TickerOf(instance, "older");
        var younger = TickerOf(instance, "younger");
        await TickAsync(older, 2);
        await cluster.SaveAsync();

        foreach (var round in new[] { 1, 2 })
        {
            await TickAsync(older, 2);
            await TickAsync(younger, 2);
            var lastOfOlder = await older.PositionAsync();
            var lastOfYounger = await younger.PositionAsync();
            var connected = ReadGapAsync(older.ReadEventsAsync(lastOfOlder), TimeSpan.FromMinutes(3));

            await cluster.RestoreAsync(instance, $"restored-{round}");

            var position = await older.PositionAsync();
            await TickAsync(older, 5);
            await TickAsync(younger, 5);
            (await connected).ShouldBe(position);
            (await ReadGapAsync(older.ReadEventsAsync(lastOfOlder))).ShouldBe(position);
            (await ReadGapAsync(younger.ReadEventsAsync(lastOfYounger))).ShouldBe(position);
            (await FirstEventTypeAsync(instance, $"/older?after={lastOfOlder}", null)).ShouldBe("gap");
            (await FirstEventTypeAsync(instance, "/older", lastOfOlder)).ShouldBe("gap");
            // Neither a subscriber that has read the state since, nor one that follows a new entity from its start, has a gap.
            (await ReadAsync(older, position, 5)).ShouldBe([3, 4, 5, 6, 7]);
            (await ReadAsync(younger, 0, 5)).ShouldBe([1, 2, 3, 4, 5]);
        }
    }

    private static EntityRef<Ticker> TickerOf(WebApplication instance, string key) => instance.Services.GetRequiredService<EntityClient>().Get<Ticker>(key);

    private static async Task TickAsync(EntityRef<Ticker> ticker, int times)
    {
        for (var count = 0; count < times; count++)
            await ticker.TickAsync();
    }

    private static Task<List<int>> ReadAsync(EntityRef<Ticker> ticker, long after, int count) =>
        ticker.ReadEventsAsync(after).Take(count).Select(one => one.Value).ToListAsync().AsTask().Within("the events");

    /// <summary>Returns where to resume. No event may come before the gap.</summary>
    private static async Task<long> ReadGapAsync(IAsyncEnumerable<EntityEvent<int>> events, TimeSpan? patience = null)
    {
        var first = events.FirstAsync().AsTask().WaitAsync(patience ?? Eventually.Patience);
        return (await Should.ThrowAsync<EventGapException>(first)).ResumeAfter;
    }

    private static async Task<string> FirstEventTypeAsync(WebApplication instance, string path, long? lastEventId)
    {
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Add("Last-Event-ID", $"{lastEventId}");
        await using var body = await http.GetStreamAsync(instance.Urls.Single() + path);
        return (await SseParser.Create(body).EnumerateAsync().FirstAsync().AsTask().Within("an event")).EventType;
    }

    /// <summary>A server that is replaced by a restored one at the same address, and an instance that keeps running.</summary>
    private sealed class RestorableCluster() : LocalCluster("default")
    {
        private readonly TempDirectory folder = new();
        private readonly ListenAddress port = ListenAddress.Loopback(FreePort.Probe());
        private ShardServer? server;

        public async Task<WebApplication> StartAsync()
        {
            await StartServerAsync("first");
            var builder = TestInstance.CreateBuilder<Handler>("default", "a", new($"http://{port}"));
            builder.Services.AddShardStore("default").AddEntity<Ticker>();
            return await RunAsync(builder, app => app.MapGet("/{id}", (string id) => TickerOf(app, id).ToEventStream()));
        }

        public Task SaveAsync() => RunStoreAsync("snapshot", "save", folder.File("backup.db"), "--endpoints", $"{port}");

        public async Task RestoreAsync(WebApplication instance, string directory)
        {
            var host = instance.GetHost();
            var session = host.Session;
            await server!.DisposeAsync();
            await RunStoreAsync("restore", folder.File("backup.db"), "--data-dir", folder.File(directory), "--bump-revision", "1000000");
            await StartServerAsync(directory);
            await Eventually.Until(() => host.HasSession && host.Session != session && host.CountOwned() == 1, "a new session");
        }

        public override async ValueTask DisposeAsync()
        {
            await base.DisposeAsync();
            await (server?.DisposeAsync() ?? default);
            folder.Dispose();
        }

        private static async Task RunStoreAsync(params string[] words)
        {
            var console = new CapturedConsole();
            (await console.RunAsync(["store", .. words])).ShouldBe(ExitCode.Ok, console.Error);
        }

        private async Task StartServerAsync(string directory)
        {
            var options = new ShardServerOptions
            {
                Listen = port,
                HasHttp = false,
                Namespace = "default",
                NamespaceConfig = new() { Shards = 1 },
                SessionTtl = TimeSpan.FromSeconds(10),
                Store = { DataDirectory = folder.File(directory) },
            };
            server = await ShardServer.StartAsync(options, NullLoggerFactory.Instance, default);
        }

        private sealed class Handler : IShardHandler;
    }
}

public sealed class Ticker : Entity<int, int>
{
    public void Tick() => Publish(++State);

    [ReadOnly]
    public long Position() => LastEvent;
}
