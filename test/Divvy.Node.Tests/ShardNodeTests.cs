using System.Net;
using Divvy.Client.AspNetCore;
using Divvy.Client.Calls;
using Divvy.Client.Etcd;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Server;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Node.Tests;

/// <summary>What the simulator leaves out: sockets, files, the container. No session runs out in these tests.</summary>
public sealed class ShardNodeTests : IAsyncLifetime
{
    private readonly TempDirectory folder = new();
    private readonly HttpClient http = new() { Timeout = Patience.Limit };
    private readonly List<WebApplication> applications = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(applications.Select(application => application.DisposeAsync().AsTask()));
        http.Dispose();
        folder.Dispose();
    }

    [Fact, Trait("Category", "Slow")]
    public async Task ThreeNodes_AllRestartedAtOtherAddresses_KeepTheirClusterAndValues()
    {
        var first = await StartThreeAsync();
        var cluster = first.Select(node => NodeOf(node).ClusterId).Distinct().ShouldHaveSingleItem();
        foreach (var (index, node) in first.Index())
        {
            (await ScoreAsync(node)).ShouldBe($"{(2 * index) + 1}");
            (await node.Services.GetRequiredService<ShardCaller>().CallAsync<int, long>("ann", 1)).ShouldBe((2 * index) + 2);
        }

        // While there is a store to give the sessions back to.
        foreach (var node in first)
            await node.Services.GetRequiredService<ShardHost>().StopAsync();
        await Task.WhenAll(first.Select(node => node.StopAsync()));
        var second = await StartThreeAsync();

        second.ShouldAllBe(node => NodeOf(node).ClusterId == cluster);
        (await ScoreAsync(second[0])).ShouldBe("7");
    }

    [Fact, Trait("Category", "Slow")]
    public async Task OneNode_WithAdmin_IsAServerForAnInstanceThatTakesItsValuesOver()
    {
        var (port, admin) = (FreePort.Probe(), $"127.0.0.1:{FreePort.Probe()}");
        var node = Node("a", port, $"Admin={admin}");
        await node.StartAsync().WaitAsync(Patience.Limit);
        (await ScoreAsync(node)).ShouldBe("1");
        (await http.PostAsync($"{node.Urls.Single()}/{new string('x', 1025)}", null)).StatusCode.ShouldBe(HttpStatusCode.RequestEntityTooLarge);
        (await http.PostAsync($"http://127.0.0.1:{port}/node", new StringContent("{"))).StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        (await http.GetStringAsync($"http://{admin}/api/v1/namespaces")).ShouldContain("game");
        (await http.GetStringAsync($"http://{admin}/metrics")).ShouldContain("etcd_server_has_leader 1");
        await using var etcd = new EtcdClient(new() { Endpoints = [new Uri($"http://{admin}")], Timeout = Patience.Limit });
        (await etcd.GetAsync(EtcdRange.Prefix("/values/game/"))).Count.ShouldBe(1);
        await RefusedAsync(Node("twin", FreePort.Probe(), "Name=a", $"Peers={port}"), "two nodes are named 'a'");

        await node.Services.GetRequiredService<ShardHost>().StopAsync();
        var instance = Build([$"Divvy:Servers={admin}"], builder => builder.Services.AddShardStore("game"));
        await instance.StartAsync();

        (await ScoreAsync(instance)).ShouldBe("2");
        await instance.Services.GetRequiredService<ShardHost>().StopAsync();
    }

    [Fact]
    public async Task Start_PortOrFolderCannotBeHad_SaysWhich()
    {
        var port = FreePort.Probe();
        var holder = NodeOf(Node("a", port));

        await RefusedAsync(Node("b", port), $"cannot listen on 127.0.0.1:{port}");
        await RefusedAsync(Node("a", FreePort.Probe()), "another process uses this folder");
        NodeOf(Node("c", port, "Address=", $"Port={port}")).Address.ShouldNotBe(holder.Address);
        await holder.DisposeAsync();
        await File.WriteAllTextAsync(folder.File("a/node.json"), """{"service":"shop","disk":"1"}""");
        await RefusedAsync(Node("a", FreePort.Probe()), "holds a node of 'shop'");
        await File.WriteAllTextAsync(folder.File("a/node.json"), "{");
        await RefusedAsync(Node("a", FreePort.Probe()), "node.json is damaged");
    }

    private static ShardNode NodeOf(WebApplication application) => application.Services.GetRequiredService<ShardNode>();

    private static async Task RefusedAsync(WebApplication node, string expected) =>
        (await Should.ThrowAsync<ShardServerException>(node.StartAsync().WaitAsync(Patience.Limit))).Message.ShouldContain(expected);

    private async Task<string> ScoreAsync(WebApplication node)
    {
        await Patience.UntilAsync(async () => (await http.GetAsync($"{node.Urls.Single()}/ann")).IsSuccessStatusCode, "the key has an owner");
        using var answer = await http.PostAsync($"{node.Urls.Single()}/ann", null);
        return await answer.Content.ReadAsStringAsync();
    }

    private async Task<WebApplication[]> StartThreeAsync()
    {
        int[] ports = [FreePort.Probe(), FreePort.Probe(), FreePort.Probe()];
        WebApplication[] nodes = [.. ports.Select((port, index) => Node($"n{index}", port, $"Peers={string.Join(',', ports)}"))];
        await Task.WhenAll(nodes.Select(node => node.StartAsync())).WaitAsync(Patience.Limit);
        await Patience.UntilAsync(
            () => nodes.All(node => node.Services.GetRequiredService<ShardHost>().HasSession
                && NodeOf(node).Members.Count(member => member.IsVoter && ports.Any(port => member.Address.EndsWith($":{port}"))) == 3),
            "all are voters at their addresses");
        return nodes;
    }

    private WebApplication Node(string name, int port, params string[] more)
    {
        string[] settings =
            [$"Name={name}", $"Address={port}", $"DataDirectory={folder.File(name)}", "SessionTtl=20s", "ElectionTimeout=1s", "Shards=1", .. more];
        return Build([.. settings.Select(setting => $"Divvy:Node:{setting}")], builder => builder.AddShardNode<Scores>("game").Services
            .AddShardCallHandler<Scores>().Configure<ShardCallOptions>("game", calls => calls.Deadline = Patience.Limit));
    }

    private WebApplication Build(string[] settings, Action<WebApplicationBuilder> add)
    {
        var builder = WebApplication.CreateSlimBuilder([.. settings, "urls=http://127.0.0.1:0", "Divvy:Store:WriteTimeout=00:02:00"]);
        builder.Logging.ClearProviders();
        add(builder);
        var application = builder.Build();
        application.MapGet("/{key}", (string key, ShardStore store) => store.Get<long>(key)).RequireShard("key");
        application.MapPost("/{key}", (string key, ShardStore store) => store.UpdateAsync<long>(key, score => score + 1)).RequireShard("key");
        applications.Add(application);
        return application;
    }

    private sealed class Scores(ShardStore store) : IShardHandler, IShardCallHandler<int, long>
    {
        public ValueTask<long> HandleAsync(Shard shard, int request, CancellationToken cancellationToken) =>
            new(store.UpdateAsync<long>(shard.Key!, score => score + request, null, cancellationToken));
    }
}
