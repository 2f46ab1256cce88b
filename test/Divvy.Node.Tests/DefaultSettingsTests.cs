using Divvy.Client.AspNetCore;
using Divvy.Client.Calls;
using Divvy.Client.Storage;
using Divvy.Server;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Node.Tests;

/// <summary>Nodes without an address or a data directory, as on a developer's machine. All have the same port.</summary>
[Trait("Category", "Slow")]
public sealed class DefaultSettingsTests : IAsyncLifetime
{
    private readonly TempDirectory directory = new();
    private readonly HttpClient http = new() { Timeout = Eventually.Patience };
    private readonly List<WebApplication> applications = [];
    private readonly CollectedLog log = new();
    private readonly int port = FreePort.ProbeSeries();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(applications.Select(application => application.DisposeAsync().AsTask()));
        http.Dispose();
        directory.Dispose();
    }

    [Fact]
    public async Task TwoServices_StartedInEitherOrder_KeepTheirOwnClustersAndValues()
    {
        var (game, shop) = (await StartAsync(["game"]), await StartAsync(["shop"]));
        var secondShop = await StartAsync(["shop"]);
        (await ScoreAsync(game), await ScoreAsync(shop), await ScoreAsync(secondShop)).ShouldBe(("1", "1", "2"));
        log.Problems.ShouldNotContain(entry => entry.Contains("another cluster"));
        await Task.WhenAll(game.StopAsync(), shop.StopAsync(), secondShop.StopAsync());

        var shops = await Task.WhenAll(StartAsync(["shop"]), StartAsync(["shop"]));
        game = await StartAsync(["game"]);

        (await ScoreAsync(game), await ScoreAsync(shops[1])).ShouldBe(("2", "3"));
    }

    [Fact]
    public async Task Copy_InAnotherDirectory_StaysApart_EvenAtTheAddressOfAStoppedMember()
    {
        var (first, second) = (await StartAsync(["game"]), await StartAsync(["game"]));
        (await ScoreAsync(first)).ShouldBe("1");
        var address = NodeOf(second).Address;
        await second.StopAsync();

        var copy = await StartAsync(["game"], "elsewhere", $"Divvy:Node:Port={address.Split(':')[1]}");

        NodeOf(copy).ClusterId.ShouldNotBe(NodeOf(first).ClusterId);
        (await ScoreAsync(copy), await ScoreAsync(first)).ShouldBe(("1", "2"));
    }

    /// <summary>A starved node can send two heartbeats before it applies its roles, and the server warns of that.</summary>
    [Fact, Trait("Category", "Alone")]
    public async Task FirstStart_InDevelopment_LogsTenLinesAtMost_AndServesTheConsole()
    {
        var node = await StartAsync(["game"], "here", "environment=Development");
        await ScoreAsync(node);

        var entries = log.Entries;
        entries.Count.ShouldBeLessThanOrEqualTo(10, string.Join('\n', entries));
        log.Problems.ShouldBeEmpty();
        var console = entries.Single(entry => entry.Contains("The console is at http://127.0.0.1:")).Split(' ')[^1];
        (await http.GetStringAsync(console)).ShouldContain("game");

        await node.StopAsync();
        log.Problems.ShouldBeEmpty("a graceful stop warns of nothing");
    }

    [Fact]
    public async Task Namespaces_Changed_AreCreatedOrReported()
    {
        var first = await StartAsync(["game"], "here", "Divvy:Node:Shards=2");
        await ScoreAsync(first);
        await first.StopAsync();

        (await Should.ThrowAsync<ShardServerException>(StartAsync(["shop", "game"]))).Message.ShouldContain("AddShardNode(\"game\") before");
        var second = await StartAsync(["game", "shop"], "here", "Divvy:InstanceId=a");

        (await ScoreAsync(second), await ScoreAsync(second, "shop")).ShouldBe(("2", "1"));
        log.Problems.ShouldContain(entry => entry.Contains("Shards=20 is ignored: namespace game already exists with 2."));
        log.Problems.ShouldContain(entry => entry.Contains("Divvy:InstanceId is ignored"));
        log.Entries.ShouldNotContain(entry => entry.Contains("The console is at"));
    }

    [Fact]
    public async Task MemberlessNode_WithANamespaceThatNoMemberHosts_JoinsAndCreatesIt()
    {
        var member = await StartAsync(["game"]);

        var node = await StartAsync(["game", "shop"], "here", "Divvy:Node:Memberless=true");

        NodeOf(node).ClusterId.ShouldBe(NodeOf(member).ClusterId);
        (await ScoreAsync(node, "shop")).ShouldBe("1");
        Directory.GetDirectories(directory.File("here/game")).Select(Path.GetFileName).ShouldBe([$"{port}"]);
    }

    private static ShardNode NodeOf(WebApplication application) => application.Services.GetRequiredService<ShardNode>();

    private async Task<string> ScoreAsync(WebApplication node, string route = "first")
    {
        var url = $"{node.Urls.Single()}/{route}/ann";
        await Eventually.Until(async () => (await http.GetAsync(url)).IsSuccessStatusCode, "the key has an owner");
        using var response = await http.PostAsync(url, null);
        return await response.Content.ReadAsStringAsync();
    }

    private async Task<WebApplication> StartAsync(string[] namespaces, string place = "here", params string[] settings)
    {
        var builder = WebApplication.CreateSlimBuilder(
        [
            "urls=http://127.0.0.1:0", "Logging:LogLevel:Microsoft.AspNetCore=Warning", $"Divvy:Node:Port={port}",
            "Divvy:Node:SessionTtl=10s", "Divvy:Node:ElectionTimeout=1s", .. settings,
        ]);
        builder.Logging.ClearProviders().AddProvider(log);
        foreach (var space in namespaces)
            builder.AddShardNode(space, node => node.DataRoot = directory.File(place));
        var application = builder.Build();
        applications.Add(application);
        foreach (var space in namespaces)
        {
            // As a hosted service does, before the node is in its cluster.
            application.Services.GetRequiredKeyedService<ShardCaller>(space);
            var store = application.Services.GetRequiredKeyedService<ShardStore>(space);
            var routes = application.MapGroup($"/{(space == namespaces[0] ? "first" : space)}/{{key}}").RequireShard("key", space);
            routes.MapGet("", (string key) => store.Get<long>(key));
            routes.MapPost("", (string key) => store.UpdateAsync<long>(key, score => score + 1));
        }
        await application.StartAsync().WaitAsync(Eventually.Patience);
        return application;
    }
}
