using Divvy.Client.Calls;
using Divvy.Client.Routing;
using Divvy.Core.Keys;
using Divvy.Entities;
using Divvy.TestKit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Divvy.PostgresBench;

/// <summary>A server and instances as processes, and a caller in this one.</summary>
internal sealed class Cluster(string connection, int ttlSeconds) : DisposableGroup
{
    public const string Space = "bench";

    private static readonly string Divvy = Path.GetFullPath(Environment.GetEnvironmentVariable("DIVVY") ?? "divvy");

    private readonly HttpClient http = new();
    private readonly string address = $"127.0.0.1:{FreePort.Probe()}";
    private readonly string api = $"127.0.0.1:{FreePort.Probe()}";
    private ChildProcess? server;

    public Dictionary<string, ChildProcess> Instances { get; } = [];

    public ShardCaller Caller { get; private set; } = null!;

    public EntityClient Entities { get; private set; } = null!;

    /// <summary>Options of the command line that reach the server's store.</summary>
    public string[] Endpoints => ["--endpoints", $"http://{address}"];

    public static Task<string> RunDivvyAsync(params string[] arguments) => ChildProcess.RunAsync(Divvy, arguments);

    public async Task StartServerAsync(string folder)
    {
        server = Own(ChildProcess.Start(
            Divvy, ["server", "--listen", address, "--http", api, "--data-dir", folder, "--session-ttl", $"{ttlSeconds}s"]));
        await Eventually.Until(() => TryAsync(() => http.GetAsync($"http://{api}/ready")), () => $"the server: {server.Tail()}");
    }

    public Task KillServerAsync() => server!.KillAsync();

    /// <summary>Its shards are split and merged only on request.</summary>
    public async Task CreateNamespaceAsync(int shards) => (await http.PostAsJsonAsync(
        $"http://{api}/api/v1/namespaces", new { name = Space, layout = "ranges", shards, splitAt = 0 })).EnsureSuccessStatusCode();

    public void StartInstance(string id, string loading = "OnDemand") => Instances[id] = Own(ChildProcess.Start(
        Environment.ProcessPath!,
        [
            "instance", "--urls=http://127.0.0.1:0", $"--Divvy:Servers=http://{address}", $"--Divvy:InstanceId={id}",
            $"--Divvy:Store:ConnectionString={connection}", $"--Divvy:Store:Loading={loading}",
        ],
        workingDirectory: AppContext.BaseDirectory));

    public async Task StartCallerAsync()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddShardRouter(Space, router => router.Servers = [new($"http://{address}")]);
        builder.Services.AddShardCalls(Space, calls => calls.Deadline = TimeSpan.FromSeconds(15)).AddEntityClient(Space);
        var host = Own(builder.Build());
        await host.StartAsync();
        Caller = host.Services.GetRequiredService<ShardCaller>();
        Entities = host.Services.GetRequiredService<EntityClient>();
    }

    public async Task<List<ShardRow>> ShardsAsync() =>
        [.. (await http.GetFromJsonAsync<List<ShardRow>>($"http://{api}/api/v1/namespaces/{Space}/shards"))!.OrderBy(shard => shard.Range, StringComparer.Ordinal)];

    /// <summary>False: the server has rejected it, for example because the shard is moving.</summary>
    public Task<bool> ChangeAsync(ShardRow shard, string verb, object body) =>
        TryAsync(() => http.PostAsJsonAsync($"http://{api}/api/v1/namespaces/{Space}/shards/{shard.Id}/{verb}", body));

    /// <summary>Waits until no shard moves, and each instance has one.</summary>
    public Task SettleAsync() => Eventually.Until(
        async () => await ShardsAsync() is var all && all.TrueForAll(shard => shard.IsStable && Instances.ContainsKey(shard.Owner!))
            && all.DistinctBy(shard => shard.Owner).Count() == Instances.Count,
        () => $"stable shards: {string.Join('\n', Instances.Values.Select(instance => instance.Tail(5)))}");

    public override ValueTask DisposeAsync()
    {
        http.Dispose();
        return base.DisposeAsync();
    }

    private static async Task<bool> TryAsync(Func<Task<HttpResponseMessage>> send)
    {
        try
        {
            using var response = await send();
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    public sealed record ShardRow(string Id, string Range, string Phase, string? Owner)
    {
        public bool IsStable => Phase.Equals("stable", StringComparison.OrdinalIgnoreCase) && Owner is not null;

        public bool Has(string key) => HashRange.TryParse(Range, out var range) && range.Contains(KeyHash.Of(key));
    }
}
