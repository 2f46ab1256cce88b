using System.Net;
using System.Net.WebSockets;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Node;
using Divvy.TestKit;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Testing.Tests;

public sealed class TestClusterTests
{
    [Theory]
    [InlineData("node")]
    [InlineData("servers")]
    public async Task Shard_MovedDrainedAndCrashed_KeepsValuesAndEachHandlersState(string mode)
    {
        var log = new CollectedLog();
        await using var cluster = await TestCluster.StartAsync<Program>(3, options => options.ConfigureWebHost = web => web
            .UseSetting("mode", mode).ConfigureLogging(logging => logging.AddProvider(log).AddFilter<CollectedLog>(null, LogLevel.Warning)));
        var client = cluster.CreateClient();
        (await client.PostTextAsync("/carts/ann")).ShouldBe("1");
        (await client.PostTextAsync("/carts/ann/visit")).ShouldBe("1 10");

        var first = cluster.OwnerOf("ann", "carts");
        (await cluster.MoveAsync("ann", space: "carts")).ShouldNotBe(first);
        (await client.PostTextAsync("/carts/ann/visit")).ShouldBe("2 20");

        await cluster.OwnerOf("ann", "carts").DrainAsync();
        (await client.PostTextAsync("/carts/ann/visit")).ShouldBe("3 30");
        log.Problems.ShouldBeEmpty();

        await cluster.OwnerOf("ann", "carts").CrashAsync();
        (await client.PostTextAsync("/carts/ann/visit")).ShouldBe("1 10", "a crash hands nothing over");
        (await client.PostTextAsync("/carts/ann")).ShouldBe("2");
        cluster.Instances.Count.ShouldBe(1);
    }

    [Theory]
    [InlineData("node")]
    [InlineData("servers")]
    public async Task Namespaces_FromEveryInstance_AreReachedAndKeptApart(string mode)
    {
        await using var factory = new WebApplicationFactory<Program>().WithWebHostBuilder(web => web.UseSetting("mode", mode));
        await using var cluster = await TestCluster.StartAsync(factory);

        foreach (var (index, instance) in cluster.Instances.Index())
        {
            await cluster.MoveAsync("ann", instance, "carts");
            var client = instance.CreateClient();
            (await client.PostTextAsync("/carts/ann/take/ann")).ShouldBe($"{index + 1}");
            (await client.GetStringAsync("/routed/ann")).ShouldBe($"{index + 1}");
            using var response = await client.GetAsync("/stock/ann");
            response.Headers.GetValues("Divvy-Instance").ShouldBe([cluster.OwnerOf("ann", "stock").Name]);
            (await client.GetStringAsync("/carts/ann")).ShouldBe("0");
        }
        (await cluster.CreateClient().GetStringAsync("/ready")).ShouldMatch("of carts.*of stock");
    }

    [Fact]
    public async Task AddInstance_GetsItsShareOfEachNamespace_AlsoAfterAllCrashed()
    {
        await using var cluster = await TestCluster.StartAsync<Program>(2);
        await cluster.CreateClient().PostTextAsync("/carts/ann");

        var added = await cluster.AddInstanceAsync();

        (await added.CreateClient().GetStringAsync("/ready")).ShouldBe("instance-3 serves 2 shards of carts. instance-3 serves 1 shards of stock");
        added.Services.GetRequiredService<ShardNode>().Name.ShouldBe("instance-3");
        foreach (var instance in cluster.Instances)
            await instance.CrashAsync();
        (await (await cluster.AddInstanceAsync()).CreateClient().GetStringAsync("/carts/ann")).ShouldBe("1");
    }

    [Fact]
    public async Task WebSocketAndHttp2_AtAnotherInstance_AreForwarded()
    {
        await using var cluster = await TestCluster.StartAsync<Program>();
        var other = cluster.Instances.First(instance => instance != cluster.OwnerOf("ann", "carts"));
        using var socket = new ClientWebSocket();
        var client = other.CreateClient();
        (client.DefaultRequestVersion, client.DefaultVersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);

        await socket.ConnectAsync(new Uri("ws://localhost/carts/ann/socket"), new HttpMessageInvoker(other.CreateHandler()), default);

        (await socket.ReceiveAsync(new ArraySegment<byte>(new byte[1]), default)).CloseStatusDescription.ShouldBe("bye");
        using var response = await client.PostAsync("/carts/ann", null);
        (response.Version, await response.Content.ReadAsStringAsync()).ShouldBe((HttpVersion.Version20, "1"));
    }

    [Fact]
    public async Task FakeClock_ExpiresValues_AndEndsNoSession()
    {
        var time = new ManualTimeProvider();
        await using var cluster = await TestCluster.StartAsync<Program>(3, options => options.TimeProvider = time);
        var client = cluster.CreateClient();
        await client.PostTextAsync("/carts/ann?seconds=3600");
        await client.PostTextAsync("/carts/ann/visit");

        time.Advance(TimeSpan.FromMinutes(59));
        (await client.GetStringAsync("/carts/ann")).ShouldBe("1");
        time.Advance(TimeSpan.FromDays(30));

        (await client.GetStringAsync("/carts/ann")).ShouldBe("0");
        (await client.PostTextAsync("/carts/ann/visit")).ShouldBe("2 20");
    }

    /// <summary>The application's database is replaced, so its package is not even needed.</summary>
    [Theory, InlineData(""), InlineData("Host=database.invalid")]
    public async Task FailNextWrite_FailsOneWrite_AndNoLoad(string database)
    {
        await using var cluster = await TestCluster.StartAsync<Program>(
            3, options => options.ConfigureWebHost = web => web.UseSetting("Divvy:Store:ConnectionString", database));
        var client = cluster.CreateClient();

        cluster.FailNextWrite(ShardStoreFailure.Full);
        await cluster.MoveAsync("ann", space: "carts");

        (await client.PostAsync("/carts/ann", null)).IsSuccessStatusCode.ShouldBeFalse();
        (await client.PostTextAsync("/carts/ann")).ShouldBe("1");
    }

    [Fact]
    public async Task Store_WithAKeyOfAnotherShard_FailsOnOneInstanceAlready()
    {
        await using var cluster = await TestCluster.StartAsync<Program>(1);
        var client = cluster.CreateClient();

        using var foreign = await client.GetAsync("/carts/ann/other/cart:ann");

        (await foreign.Content.ReadAsStringAsync()).ShouldContain("another shard");
        (await client.GetStringAsync("/carts/ann/other/ann")).ShouldBe("0");
    }

    [Fact, Trait("Category", "Slow")]
    public async Task Clusters_FiftyInParallel_ShareNothingAndPlaceShardsAlike()
    {
        var results = await Task.WhenAll(Enumerable.Range(0, 50).Select(async _ =>
        {
            await using var cluster = await TestCluster.StartAsync<Program>();
            return $"{await cluster.CreateClient().PostTextAsync("/carts/ann")} at {cluster.OwnerOf("ann", "carts")}";
        }));

        results.Distinct().ShouldHaveSingleItem().ShouldStartWith("1 at");
    }

    [Fact]
    public async Task Start_HandlerFails_SaysWhy()
    {
        var failure = await Should.ThrowAsync<TimeoutException>(TestCluster.StartAsync<Program>(1, options =>
        {
            options.Timeout = TimeSpan.FromSeconds(3);
            options.ConfigureWebHost = web => web.ConfigureServices(services => services.AddShardHost<Broken>("stock"));
        }));

        failure.Message.ShouldContain("the catalog is missing");
    }

    private sealed class Broken : IShardHandler
    {
        public ValueTask AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken) =>
            throw new IOException("the catalog is missing");
    }
}
