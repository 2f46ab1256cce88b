using System.Net;
using System.Text;
using Divvy.Client.AspNetCore;
using Divvy.Client.Calls;
using Divvy.Client.Etcd;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Rpc.Client;
using Divvy.Server;
using Divvy.Store.Peers;
using Divvy.Store.Replication;
using Divvy.TestKit;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Node.Tests;

/// <summary>What the simulator leaves out: sockets, files, the container. No session runs out in these tests.</summary>
public sealed class ShardNodeTests : IAsyncLifetime
{
    private static readonly Marshaller<string> text = new(Encoding.UTF8.GetBytes, Encoding.UTF8.GetString);
    private static readonly Method<string, string> add = new(MethodType.Unary, "game.Scores", "Add", text, text);

    private readonly TempDirectory folder = new();
    private readonly HttpClient http = new() { Timeout = Eventually.Patience };
    private readonly List<WebApplication> applications = [];
    private HttpProtocols protocols = HttpProtocols.Http1;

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
    public async Task ThreeNodes_InTwoZones_AreReadyAndKnowWhatMayStop()
    {
        int[] ports = [FreePort.Probe(), FreePort.Probe(), FreePort.Probe()];
        var safety = $"http://127.0.0.1:{FreePort.Probe()}/api/v1/safety";
        WebApplication[] nodes = [.. ports.Select((port, index) => Node(
            $"n{index}", port, $"Peers={string.Join(',', ports)}", $"Zone=z{index / 2}", $"Admin={(index == 2 ? new Uri(safety).Port : "off")}"))];
        await Task.WhenAll(nodes.Select(node => node.StartAsync())).WaitAsync(Eventually.Patience);

        await Eventually.Until(() => nodes.All(node => node.Services.GetRequiredService<ShardHost>().Options.Node!.MemberLag is null), "all are ready");
        NodeOf(nodes[2]).Members.ShouldAllBe(member => member.IsVoter || member.Name != "n2");
        nodes[2].Services.GetRequiredService<ShardHost>().Options.Zone.ShouldBe("z1");
        await Eventually.HoldsAsync(async () => (await http.GetStringAsync(safety)).ShouldContain("losing zone z0 would stop the store, with 1 of 3"));
        await Eventually.HoldsAsync(async () => (await http.GetStringAsync($"{safety}/stop?names=n1")).ShouldContain("Safe to stop n1"));
        await nodes[0].StopAsync();
        await Eventually.HoldsAsync(async () => (await http.GetStringAsync($"{safety}/stop?names=n1")).ShouldContain("(already down: n0)"));
    }

    [Fact, Trait("Category", "Slow")]
    public async Task ThreeListedNodes_StoppedOneByOne_RestartWithoutTheLast()
    {
        var nodes = await StartThreeAsync();
        var ports = Array.ConvertAll(nodes, node => IPEndPoint.Parse(NodeOf(node).Address).Port);
        (await ScoreAsync(nodes[0])).ShouldBe("1");
        // While there is a store to give the sessions back to.
        foreach (var node in nodes)
            await node.Services.GetRequiredService<ShardHost>().StopAsync();

        foreach (var node in nodes)
            await node.StopAsync();
        WebApplication[] two = [.. ports[..2].Select((port, index) => Node($"n{index}", port, $"Peers={string.Join(',', ports)}"))];
        await Task.WhenAll(two.Select(node => node.StartAsync())).Within("the start of a majority");

        (await ScoreAsync(two[0])).ShouldBe("2");
    }

    [Fact, Trait("Category", "Slow")]
    public async Task ThreeNodes_TwoLeaveOneByOne_TheLastServes()
    {
        var nodes = await StartThreeAsync("LeaveOnStop=true");
        (await ScoreAsync(nodes[0])).ShouldBe("1");

        await nodes[0].StopAsync();
        await nodes[1].StopAsync();

        (await ScoreAsync(nodes[2])).ShouldBe("2");
        await Eventually.Until(() => NodeOf(nodes[2]).Members.Count(member => member.IsVoter) == 1, "one voter is left");
    }

    [Fact, Trait("Category", "Slow")]
    public async Task DiscoveredNode_ThatStopsWithoutItsVote_NamesTheLastVoter()
    {
        int[] ports = [FreePort.Probe(), FreePort.Probe()];
        await File.WriteAllLinesAsync(folder.File("peers"), ports.Select(port => $"127.0.0.1:{port}"));
        WebApplication[] nodes = [.. ports.Select((port, index) => Node($"n{index}", port, $"Peers=file:{folder.File("peers")}", "BootstrapExpect=2"))];
        using var log = new CollectedLog(LogLevel.Warning);
        nodes[0].Services.GetRequiredService<ILoggerFactory>().AddProvider(log);
        await Task.WhenAll(nodes.Select(node => node.StartAsync())).Within("the start");
        await Eventually.Until(() => nodes.All(node => NodeOf(node).Members.Count(member => member.IsVoter) == 2), "two voters");

        await nodes[0].StopAsync();

        log.Text.ShouldContain("only n1 has the writes from now on");
    }

    [Fact, Trait("Category", "Slow")]
    public async Task DataDirectory_AboveOrBesideTheData_IsReported()
    {
        var port = FreePort.Probe();
        var data = folder.File(Path.Combine("n0", "game", "7400"));
        var first = Node("n0", port, $"DataDirectory={data}");
        await first.StartAsync();
        await first.DisposeAsync();
        using var log = new CollectedLog(LogLevel.Warning);

        var failure = await Should.ThrowAsync<ShardServerException>(async () => await Node("n0", port).StartAsync());
        MisplacedData.Check(folder.File("empty"), Path.GetDirectoryName(data)!, log);

        failure.Message.ShouldContain($"but {data} does");
        log.Text.ShouldContain($"although {data} has some");
    }

    [Fact, Trait("Category", "Slow")]
    public async Task Clone_OfARunningNode_IsRejectedWithBothAddresses()
    {
        var (port, clonePort) = (FreePort.Probe(), FreePort.Probe());
        var original = Node("a", port);
        await original.StartAsync().WaitAsync(Eventually.Patience);
        (await ScoreAsync(original)).ShouldBe("1");
        folder.Copy("a", "b");

        await RefusedAsync(Node("b", clonePort), $"the first at 127.0.0.1:{port}, and this one at 127.0.0.1:{clonePort}");

        (await ScoreAsync(original)).ShouldBe("2");
    }

    [Fact, Trait("Category", "Slow")]
    public async Task Node_BackOnAnOldVolume_SetsItAsideAndJoinsAgain()
    {
        var nodes = await StartThreeAsync();
        var follower = nodes.First(node => !NodeOf(node).Loop.Server!.Store.Members.IsLeader);
        var (name, address, other) = (NodeOf(follower).Name, NodeOf(follower).Address, nodes.First(node => node != follower));
        folder.Copy(name, "old");
        (await ScoreAsync(follower)).ShouldBe("1");
        await follower.StopAsync();

        var back = Node(name, new Uri($"http://{address}").Port, $"DataDirectory={folder.File("old")}", $"Peers={NodeOf(other).Address}");
        await back.StartAsync().WaitAsync(Eventually.Patience);

        (await ScoreAsync(back)).ShouldBe("2");
        Directory.Exists(folder.File("old/member.removed")).ShouldBeTrue();
    }

    [Fact, Trait("Category", "Slow")]
    public async Task OneNode_WithAdmin_IsAServerForAnInstanceThatTakesItsValuesOver()
    {
        var (port, admin) = (FreePort.Probe(), $"127.0.0.1:{FreePort.Probe()}");
        var node = Node("a", port, $"Admin={admin}");
        await node.StartAsync().WaitAsync(Eventually.Patience);
        (await ScoreAsync(node)).ShouldBe("1");
        (await http.PostAsync($"{node.Urls.Single()}/{new string('x', 1025)}", null)).StatusCode.ShouldBe(HttpStatusCode.RequestEntityTooLarge);
        (await http.PostAsync($"http://127.0.0.1:{port}/node", new StringContent("{"))).StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        (await http.GetStringAsync($"http://{admin}/api/v1/namespaces")).ShouldContain("game");
        (await http.GetStringAsync($"http://{admin}/api/v1/namespaces/game/instances")).ShouldContain("\"member\":\"voter\"");
        var metrics = await http.GetStringAsync($"http://{admin}/metrics");
        metrics.ShouldContain("etcd_server_has_leader 1");
        metrics.ShouldMatch("grpc_server_started_total{grpc_method=\"Txn\"[^}]*} [1-9]", "the node's own calls count");
        (await http.PostAsync($"http://{admin}/v3/kv/range", new StringContent("""{"key":"YQ=="}"""))).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await http.GetStringAsync($"http://{admin}/health")).ShouldContain("\"status\":\"ok\"");
        await using var etcd = new EtcdClient(new() { Endpoints = [new Uri($"http://{admin}")], Timeout = Eventually.Patience });
        (await etcd.GetAsync(EtcdRange.Prefix("/values/game/"))).Count.ShouldBe(1);
        await RefusedAsync(Node("twin", FreePort.Probe(), "Name=a", $"Peers={port}"), "two nodes are named 'a'");

        await node.Services.GetRequiredService<ShardHost>().StopAsync();
        var instance = Build([$"Divvy:Servers={admin}"], builder => builder.Services.AddShardStore("game"));
        await instance.StartAsync();

        (await ScoreAsync(instance)).ShouldBe("2");
        (await http.GetStringAsync($"http://{admin}/api/v1/namespaces/game/instances")).ShouldContain("\"member\":\"none\"");
        await instance.Services.GetRequiredService<ShardHost>().StopAsync();
    }

    [Fact, Trait("Category", "Slow")]
    public async Task Nodes_WithTls_TalkOnlyToTheirAuthoritysCertificates()
    {
        using TestAuthority authority = new(), another = new();
        var (own, foreign) = (authority.Files("node"), another.Files("node"));
        string[] tls = [$"Tls:CertificatePath={own.Certificate}", $"Tls:KeyPath={own.Key}", $"Tls:AuthorityPath={own.Authority}"];
        await RefusedAsync(Node("a", FreePort.Probe(), tls[..2]), "needs AuthorityPath");
        var nodes = await StartThreeAsync(tls);
        (await ScoreAsync(nodes[0])).ShouldBe("1");
        var address = NodeOf(nodes[0]).Address;

        (await GetAsync($"https://{address}/node", own)).ShouldContain("n2");
        await Should.ThrowAsync<HttpRequestException>(GetAsync($"https://{address}/node", foreign));
        await Should.ThrowAsync<HttpRequestException>(GetAsync($"http://{address}/node", own));
        // Raft's own greeting, in clear, gets no answer.
        await Should.ThrowAsync<PeerUnavailableException>(JoinedCluster.AskAsync([new($"http://{address}")], [], null, default));

        var admin = $"127.0.0.1:{FreePort.Probe()}";
        await File.WriteAllTextAsync(folder.File("users"), """{"users":[{"name":"ann","certificate":"node","roles":["view"]}]}""");
        await Node("b", FreePort.Probe(), [$"Admin={admin}", $"Access:UsersFile={folder.File("users")}", .. tls.Select(one => $"Admin{one}")]).StartAsync();
        (await GetAsync($"https://{admin}/api/v1/me", own)).ShouldBe("""{"name":"ann","roles":["view"]}""");

        async Task<string> GetAsync(string url, (string Certificate, string Key, string) shown)
        {
            using var client = new HttpClient(new CredentialHandler(
                new() { CertificatePath = shown.Certificate, KeyPath = shown.Key, AuthorityPath = own.Authority }, () => new()));
            return await client.GetStringAsync(url);
        }
    }

    [Fact, Trait("Category", "Slow")]
    public async Task Nodes_WithASecret_FormAClusterThatOthersCannotReach()
    {
        var nodes = await StartThreeAsync($"Secret={SecretTests.Old}");
        var address = NodeOf(nodes[0]).Address;

        (await ScoreAsync(nodes[0])).ShouldBe("1");
        (await http.GetAsync($"http://{address}/node")).StatusCode.ShouldBe(HttpStatusCode.UpgradeRequired);
        await Should.ThrowAsync<PeerUnavailableException>(JoinedCluster.AskAsync([new($"http://{address}")], [], null, default));
    }

    [Theory, Trait("Category", "Slow"), InlineData("none"), InlineData(SecretTests.Old)]
    public async Task Secret_AddedOrReplacedInRollingRestarts_FailsNoRequest(string old)
    {
        var nodes = await StartThreeAsync(old == "none" ? "Shards=1" : $"Secret={old}");
        var ports = Array.ConvertAll(nodes, node => new Uri($"http://{NodeOf(node).Address}").Port);
        var score = long.Parse(await ScoreAsync(nodes[0]));

        foreach (var secrets in new[] { $"{old},{SecretTests.New}", $"{SecretTests.New},{old}", SecretTests.New })
        {
            for (var index = 0; index < nodes.Length; index++)
            {
                var restart = RestartAsync(index, secrets);
                do
                {
                    var other = nodes[(index + 1 + (score % 2)) % nodes.Length];
                    using var response = await http.PostAsync($"{other.Urls.Single()}/ann", null);
                    (await response.Content.ReadAsStringAsync()).ShouldBe($"{++score}");
                }
                while (!restart.IsCompleted);
                await restart;
            }
        }

        var url = $"http://{NodeOf(nodes[0]).Address}";
        (await http.GetAsync($"{url}/node")).StatusCode.ShouldBe(HttpStatusCode.UpgradeRequired);
        await Should.ThrowAsync<PeerUnavailableException>(ClusterInformation.AskAsync(new(url), null, default));

        async Task RestartAsync(int index, string secrets)
        {
            await nodes[index].StopAsync();
            nodes[index] = Node($"n{index}", ports[index], $"Peers={string.Join(',', ports)}", $"Secret={secrets}");
            await nodes[index].StartAsync().WaitAsync(Eventually.Patience);
            await Eventually.Until(() => nodes[index].Services.GetRequiredService<ShardHost>().HasSession, "the node is back");
        }
    }

    [Theory, Trait("Category", "Slow"), InlineData("Shards=1"), InlineData($"Secret={SecretTests.Old}")]
    [InlineData($"Secret=none,{SecretTests.Old}")]
    public async Task MemberlessNode_ItsMemberStops_KeepsItsSessionAndWritesNoFiles(string setting)
    {
        var members = await StartThreeAsync(setting);
        var node = Node("m", FreePort.Probe(), setting, "Memberless=true", $"Peers={NodeOf(members[0]).Address}");
        await node.StartAsync().WaitAsync(Eventually.Patience);
        foreach (var member in members)
            await member.Services.GetRequiredService<ShardHost>().StopAsync();
        (await ScoreAsync(node)).ShouldBe("1");
        var used = members.Single(member => NodeOf(member).Address == NodeOf(node).Loop.Answer(null).Card.Via);
        var (other, session) = (members.First(member => member != used), SessionOf(used));

        await used.StopAsync();

        (await ScoreAsync(node)).ShouldBe("2");
        SessionOf(other).ShouldBe(session);
        (NodeOf(node).IsMember, NodeOf(other).IsMember).ShouldBe((false, true));
        NodeOf(node).Members.Select(member => member.Name).ShouldBe(["n0", "n1", "n2"], ignoreOrder: true);
        Directory.Exists(folder.File("m")).ShouldBeFalse();
        await node.StopAsync();

        static object SessionOf(WebApplication member) =>
            NodeOf(member).Loop.Server!.Coordination.Mirror.Current.Get("game").Instances[new("m")].Ref;
    }

    [Fact, Trait("Category", "Slow")]
    public async Task NodePort_FromAWebPage_IsRejected()
    {
        var node = Node("a", FreePort.Probe());
        await node.StartAsync().WaitAsync(Eventually.Patience);
        http.DefaultRequestHeaders.Add("Origin", "http://rebound.example");

        (await http.GetAsync($"http://{NodeOf(node).Address}/node")).StatusCode.ShouldBe(HttpStatusCode.Forbidden);
    }

    [Fact, Trait("Category", "Slow")]
    public async Task GrpcCall_ToAnyNode_IsAnsweredByTheOwner()
    {
        protocols = HttpProtocols.Http2;
        foreach (var (index, node) in (await StartThreeAsync()).Index())
        {
            using var channel = GrpcChannel.ForAddress(node.Urls.Single());

            var score = await channel.CreateCallInvoker().AsyncUnaryCall(add, null, new(new() { { "key", "ann" } }), "ann");

            score.ShouldBe($"{index + 1}");
        }
    }

    [Fact]
    public async Task Start_PortOrFolderCannotBeHad_SaysWhich()
    {
        var port = FreePort.ProbeSeries();
        var holder = NodeOf(Node("a", port));

        await RefusedAsync(Node("b", port), $"cannot listen on 127.0.0.1:{port}");
        await RefusedAsync(Node("a", FreePort.Probe()), "another process uses this directory");
        NodeOf(Node("c", port, "Address=", $"Port={port}")).Address.ShouldNotBe(holder.Address);
        await holder.DisposeAsync();
        await File.WriteAllTextAsync(folder.File("a/node.json"), """{"service":"shop","disk":"1"}""");
        await RefusedAsync(Node("a", FreePort.Probe()), "holds a node of 'shop'");
        await File.WriteAllTextAsync(folder.File("a/node.json"), "{");
        await RefusedAsync(Node("a", FreePort.Probe()), "node.json is damaged");
    }

    [Fact, Trait("Category", "Slow")]
    public async Task StoredBytesAndReportedLoad_OfAShard_ReachThePlanner()
    {
        var node = Build(
            [$"Divvy:Node:Address={FreePort.Probe()}", $"Divvy:Node:DataDirectory={folder.File("a")}", "Divvy:Node:Shards=1"],
            builder => builder.AddShardNode<Reporting>("game"));
        await node.StartAsync().WaitAsync(Eventually.Patience);
        await ScoreAsync(node);
        for (var key = 0; key < 8; key++)
            await node.Services.GetRequiredService<ShardStore>().UpdateAsync<string>($"{key}", _ => new string('x', 50_000));

        await ((ClusterNode)NodeOf(node).Runtime).Loop.Server!.Coordination.Mirror.WaitUntilAsync(
            state => state.Get("game").Loads.Values.Any(
                load => load.Sessions[0].Heaviest!["0"] is { StoredMiB: > 0.1 and < 0.5, Reported: > 3 and <= 7 }),
            default).Within("both loads in the store");
    }

    private static ShardNode NodeOf(WebApplication application) => application.Services.GetRequiredService<ShardNode>();

    private static async Task RefusedAsync(WebApplication node, string expected) =>
        (await Should.ThrowAsync<ShardServerException>(node.StartAsync().WaitAsync(Eventually.Patience))).Message.ShouldContain(expected);

    private async Task<string> ScoreAsync(WebApplication node)
    {
        await Eventually.Until(async () => (await http.GetAsync($"{node.Urls.Single()}/ann")).IsSuccessStatusCode, "the key has an owner");
        using var answer = await http.PostAsync($"{node.Urls.Single()}/ann", null);
        return await answer.Content.ReadAsStringAsync();
    }

    private async Task<WebApplication[]> StartThreeAsync(params string[] more)
    {
        int[] ports = [FreePort.Probe(), FreePort.Probe(), FreePort.Probe()];
        WebApplication[] nodes = [.. ports.Select((port, index) => Node($"n{index}", port, [$"Peers={string.Join(',', ports)}", .. more]))];
        await Task.WhenAll(nodes.Select(node => node.StartAsync())).WaitAsync(Eventually.Patience);
        await Eventually.Until(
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
            .AddShardCallHandler<Scores>().Configure<ShardCallOptions>("game", calls => calls.Deadline = Eventually.Patience));
    }

    private WebApplication Build(string[] settings, Action<WebApplicationBuilder> configure)
    {
        var builder = WebApplication.CreateSlimBuilder([.. settings, "urls=http://127.0.0.1:0", "Divvy:Store:WriteTimeout=00:02:00", "Divvy:ForwardTimeout=00:01:00"]);
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.ConfigureEndpointDefaults(port => port.Protocols = protocols));
        builder.Services.AddGrpc();
        configure(builder);
        var application = builder.Build();
        application.MapGet("/{key}", (string key, ShardStore store) => store.Get<long>(key)).RequireShard("key");
        application.MapPost("/{key}", (string key, ShardStore store) => store.UpdateAsync<long>(key, score => score + 1)).RequireShard("key");
        application.MapGrpcService(ServerServiceDefinition.CreateBuilder()
            .AddMethod(add, async (string key, ServerCallContext _) =>
                $"{await application.Services.GetRequiredService<ShardStore>().UpdateAsync<long>(key, score => score + 1)}")
            .Build()).RequireShard(ShardKey.Header("key"));
        applications.Add(application);
        return application;
    }

    private sealed class Scores(ShardStore store) : IShardHandler, IShardCallHandler<int, long>
    {
        public ValueTask<long> HandleAsync(Shard shard, int request, CancellationToken cancellationToken) =>
            new(store.UpdateAsync<long>(shard.Key!, score => score + request, null, cancellationToken));
    }

    private sealed class Reporting : IShardHandler
    {
        public ValueTask AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken)
        {
            shard.ReportLoad(7);
            return default;
        }
    }
}
