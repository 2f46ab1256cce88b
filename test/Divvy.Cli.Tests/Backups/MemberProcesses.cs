using System.Text;
using System.Text.Json.Nodes;
using Divvy.Client.Etcd;
using Divvy.TestKit;

namespace Divvy.Cli.Tests.Backups;

/// <summary>Three nodes or servers as real processes, named like the pods of the release <c>game</c>.</summary>
internal sealed class MemberProcesses : IAsyncDisposable
{
    public static readonly int[] All = [0, 1, 2];

    private readonly int[] httpPorts = [.. All.Select(_ => FreePort.Probe())];
    private readonly int[] adminPorts = [.. All.Select(_ => FreePort.Probe())];
    private readonly ChildProcess?[] running = new ChildProcess?[All.Length];
    private readonly HttpClient http = new();

    public TempDirectory Folder { get; } = new("restore");

    public int[] RaftPorts { get; } = [.. All.Select(_ => FreePort.Probe())];

    public string Admin(int member) => $"127.0.0.1:{adminPorts[member]}";

    /// <summary>The directory that stands for a member's volume.</summary>
    public string Volume(int member) => Folder.File($"game-{member}");

    public void StartNode(int member, params string[] more) => running[member] = DivvyProcess.Start(
    [
        "node", $"--raft-id=game-{member}", $"--raft-dir={Volume(member)}/node", $"--admin={Admin(member)}", "--shards=2",
        $"--node-address=127.0.0.1:{httpPorts[member]}", $"--raft-address=127.0.0.1:{RaftPorts[member]}", "--session-ttl=10s",
        $"--peer-addresses={string.Join(',', RaftPorts.Select(port => $"127.0.0.1:{port}"))}", .. more,
    ]);

    public void StartServer(int member, params string[] more) => running[member] = DivvyProcess.Start(
    [
        "server", $"--name=game-{member}", $"--listen={Admin(member)}", $"--http=127.0.0.1:{httpPorts[member]}",
        $"--peer-listen=http://127.0.0.1:{RaftPorts[member]}", "--namespace=default", .. more,
    ]);

    public Task WaitForLineAsync(int member, string text) => running[member]!.WaitForLineAsync(line => line.Contains(text), text);

    public Task<int> WaitForExitAsync(int member) => running[member]!.WaitForExitAsync();

    public Task WaitForReadinessAsync(bool isReady, params int[] members) => Eventually.HoldsAsync(async () =>
    {
        foreach (var member in members)
        {
            using var response = await TryGetAsync($"http://127.0.0.1:{httpPorts[member]}/ready");
            (response?.IsSuccessStatusCode).ShouldBe(isReady, running[member]!.Tail());
        }
    });

    /// <summary>A member publishes its URLs shortly after it has become ready.</summary>
    public Task WaitForPublicationAsync() => Eventually.HoldsAsync(async () =>
    {
        await using var store = Connect(0);
        (await store.MembersAsync()).ShouldAllBe(member => member.ClientUrls.Count > 0);
    });

    public async Task<string> ClusterOfAsync(int node)
    {
        var answer = JsonNode.Parse(await http.GetStringAsync($"http://127.0.0.1:{RaftPorts[node]}/node"))!;
        return $"{ulong.Parse((string)answer["card"]!["record"]!["cluster"]!):x}";
    }

    public async Task WriteAsync(string text)
    {
        await using var store = Connect(0);
        await store.PutAsync("probe", Encoding.UTF8.GetBytes(text));
    }

    public async Task<string?> ReadAsync(int member)
    {
        await using var store = Connect(member);
        return (await store.GetAsync(EtcdRange.Key("probe"))).First is { } found ? Encoding.UTF8.GetString(found.Value.Span) : null;
    }

    public Task<string> RunAsync(string script, Dictionary<string, string?>? variables = null) =>
        ChildProcess.RunAsync("bash", ["-ec", $"cd \"$0\"; PATH=$0/bin:$1:$PATH\n{script}", Folder.Path, AppContext.BaseDirectory], variables);

    public async Task KillAsync(params int[] members)
    {
        foreach (var member in members)
        {
            await using var process = running[member];
            running[member] = null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync(All);
        http.Dispose();
        Folder.Dispose();
    }

    private EtcdClient Connect(int member) => new(new() { Endpoints = [new Uri($"http://{Admin(member)}")], Timeout = Eventually.Patience });

    private async Task<HttpResponseMessage?> TryGetAsync(string url)
    {
        try
        {
            return await http.GetAsync(url);
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }
}
