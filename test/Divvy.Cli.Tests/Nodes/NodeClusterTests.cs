using System.Text.Json;
using Divvy.Cli.Nodes;
using Divvy.Commands.Output;
using Divvy.Rpc;
using Divvy.Rpc.Client;
using Divvy.TestKit;

namespace Divvy.Cli.Tests.Nodes;

/// <summary>Three processes of <c>divvy node</c> that list each other by the ports of their messages.</summary>
[Trait("Category", "Slow")]
public sealed class NodeClusterTests : IAsyncLifetime
{
    private static readonly TimeSpan patience = TimeSpan.FromMinutes(2);
    private static readonly string[] names = ["node-a", "node-b", "node-c"];
    private static readonly RpcMethod<SendRequest, InboxReply> send = new("divvy.demo.Messages", "Send");
    private static readonly RpcMethod<GetRequest, InboxReply> get = new("divvy.demo.Messages", "Get");

    private readonly TempDirectory folder = new();
    private readonly HttpClient http = new() { Timeout = patience };
    private readonly List<ChildProcess> started = [];
    private readonly string[] addresses = Ports(), raft = Ports(), admin = Ports();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await KillAllAsync();
        http.Dispose();
        folder.Dispose();
    }

    [Fact]
    [Trait("Category", "Essential")]
    public async Task Cluster_OwnerOfAKeyKilled_ContinuesItsCountInAHigherGeneration()
    {
        await ReadyAsync(Start(0), Start(1), Start(2));
        await StoreVoters.WaitForAsync(admin[0], 3);
        var before = await PostAsync(0);
        var owner = Array.IndexOf(names, before.GetProperty("node").GetString());
        var survivor = (owner + 1) % names.Length;

        await started[owner].KillAsync();

        var after = await PostAsync(survivor);
        after.GetProperty("count").GetInt32().ShouldBe(before.GetProperty("count").GetInt32() + 1);
        after.GetProperty("generation").GetInt64().ShouldBeGreaterThan(before.GetProperty("generation").GetInt64());
    }

    [Fact]
    public async Task Grpc_AtAnyNode_IsServedByTheOwner_AndSharesItsCountWithHttp()
    {
        await ReadyAsync(Start(0), Start(1), Start(2));
        await StoreVoters.WaitForAsync(admin[0], 3);
        var count = await SendAsync(0);

        foreach (var node in Enumerable.Range(0, 3))
        {
            await using var channel = new HttpChannel(new Uri($"http://{addresses[node]}"));
            var sent = await channel.UnaryAsync(send, new SendRequest { Text = names[node] }, WithKey("ann"));
            sent.Count.ShouldBe(++count);

            var read = await http.GetFromJsonAsync<InboxView>($"http://{addresses[(node + 1) % 3]}/messages/ann");
            read.ShouldBe(new InboxView("ann", count, names[node], read!.Node, sent.Shard, read.Generation));
            // The shard can move between the two calls, but a generation has one owner.
            if (read.Generation == sent.Generation)
                sent.Node.ShouldBe(read.Node);
            (await channel.UnaryAsync(get, new GetRequest(), WithKey("ann"))).Last.ShouldBe(names[node]);
            (await channel.UnaryAsync(get, new GetRequest(), WithKey("bob"))).HasLast.ShouldBeFalse();

            var keyless = await Should.ThrowAsync<RpcException>(channel.UnaryAsync(send, new SendRequest()).AsTask());
            keyless.Code.ShouldBe(RpcStatusCode.InvalidArgument);
            keyless.Detail.ShouldContain("'key' is missing");
            var large = new SendRequest { Text = new string('x', 33 * 1024) };
            var rejected = await Should.ThrowAsync<RpcException>(channel.UnaryAsync(send, large, WithKey("ann")).AsTask());
            rejected.Code.ShouldBe(RpcStatusCode.ResourceExhausted, rejected.Detail);
        }

        (await SendAsync(0)).ShouldBe(count + 1);

        static RpcCallOptions WithKey(string key) => new() { Timeout = patience, Metadata = RpcMetadata.Empty.With("key", key) };
    }

    [Fact]
    public async Task Peers_OneIdTwice_EndsTheLaterNode_WhichJoinsWithItsOwn()
    {
        await ReadyAsync(Start(0), Start(1));

        var twin = Start(2, name: names[0]);

        (await twin.WaitForExitAsync(patience)).ShouldNotBe(0);
        twin.Lines.ShouldContain(line => line.Contains("two nodes are named 'node-a'") && line.Contains("RAFT_ID"), twin.Tail());
        await ReadyAsync(Start(2));
        foreach (var node in Enumerable.Range(0, 3))
            (await SendAsync(node)).ShouldBe(node + 1);
        (await http.GetStringAsync($"http://{admin[2]}/console/instances")).ShouldContain("Divvy");
    }

    [Fact]
    public async Task Cluster_RestoredFromABackup_AndRecoveredFromOneFolder_HasItsValues()
    {
        var backup = folder.File("backup.db");
        await ReadyAsync(Start(0), Start(1), Start(2));
        (await SendAsync(0)).ShouldBe(1);
        await StoreAsync("snapshot", "save", backup, "--endpoints", admin[0]);
        (await SendAsync(0)).ShouldBe(2);
        await LoseDisksAsync(0, 1, 2);

        await StoreAsync("restore", backup, "--name", names[1], "--peers", $"{names[1]}=http://{raft[1]}", "--data-dir", folder.File("1"));
        await ReadyAsync(Start(1));
        await ReadyAsync(Start(0), Start(2));
        (await SendAsync(2)).ShouldBe(2);

        await StoreAsync("snapshot", "save", folder.File("caught-up.db"), "--endpoints", admin[1]);
        await LoseDisksAsync(0, 2);
        await StoreAsync("recover", "--data-dir", folder.File("1"), "--force-new-cluster");
        await ReadyAsync(Start(1));
        await ReadyAsync(Start(0), Start(2));
        (await SendAsync(0)).ShouldBe(3);
    }

    [Fact]
    public async Task Generations_RestoredTwiceAndThenLost_OnlyGrow()
    {
        var (backup, alone) = (folder.File("backup.db"), new[] { addresses[0] });
        var generations = new List<long>();
        await ReadyAsync(Start(0, peers: alone));
        generations.Add(await GenerationAsync());
        await StoreAsync("snapshot", "save", backup, "--endpoints", admin[0]);
        foreach (var bump in new[] { "0", "1000" })
        {
            await LoseDisksAsync(0);
            await StoreAsync(
                "restore", backup, "--name", names[0], "--peers", $"{names[0]}=http://{raft[0]}", "--data-dir", folder.File("0"),
                "--bump-revision", bump);
            await ReadyAsync(Start(0, peers: alone));
            generations.Add(await GenerationAsync());
        }

        await LoseDisksAsync(0);
        await ReadyAsync(Start(0, peers: alone));
        (await GenerationAsync()).ShouldBeLessThan(generations[^1]);
        await StoreAsync("raise-generations", "--endpoints", admin[0]);
        await started[^1].WaitForLineAsync(line => line.Contains("Raised all generations"), "the new floor", patience);
        generations.Add(await GenerationAsync());

        generations.ShouldBe(generations.Distinct().Order());

        async Task<long> GenerationAsync() => (await PostAsync(0)).GetProperty("generation").GetInt64();
    }

    private static string[] Ports() => [.. names.Select(_ => $"localhost:{FreePort.Probe()}")];

    private static Task ReadyAsync(params ChildProcess[] nodes) =>
        Task.WhenAll(nodes.Select(node => node.WaitForLineAsync(line => line.Contains("Node is ready"), "it is in a cluster", patience)));

    private static async Task StoreAsync(params string[] words)
    {
        var console = new CapturedConsole();
        (await console.RunAsync(["store", .. words])).ShouldBe(ExitCode.Ok, console.Error);
    }

    private ChildProcess Start(int node, string? name = null, string[]? peers = null)
    {
        started.Add(ChildProcess.Start(
            Path.Combine(AppContext.BaseDirectory, "divvy"),
            ["node", "--shards", "3", "--session-ttl", "10s", "--admin", admin[node]],
            environment: new Dictionary<string, string?>
            {
                ["NODE_ADDRESS"] = addresses[node],
                ["RAFT_ADDRESS"] = raft[node],
                ["RAFT_ID"] = name ?? names[node],
                ["RAFT_DIR"] = folder.File($"{node}"),
                ["PEER_ADDRESSES"] = string.Join(',', peers ?? addresses),
            }));
        return started[^1];
    }

    /// <summary>How many messages the key's owner has counted with this one.</summary>
    private async Task<int> SendAsync(int node) => (await PostAsync(node)).GetProperty("count").GetInt32();

    private async Task<JsonElement> PostAsync(int node)
    {
        var url = $"http://{addresses[node]}/messages/ann";
        await Eventually.Until(async () => (int)(await http.GetAsync(url)).StatusCode < 500, () => started[^1].Tail());
        using var answer = await http.PostAsync(url, new StringContent("hello"));
        return await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
    }

    private async Task LoseDisksAsync(params int[] nodes)
    {
        await KillAllAsync();
        foreach (var node in nodes)
            Directory.Delete(folder.File($"{node}"), recursive: true);
    }

    private async Task KillAllAsync()
    {
        foreach (var process in started)
        {
            await process.KillAsync();
            await process.DisposeAsync();
        }
        started.Clear();
    }
}
