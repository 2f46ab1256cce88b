using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Divvy.Core.Keys;
using Divvy.TestKit;
using Divvy.TestKit.Databases;

namespace Divvy.Torture.Tests.Containment;

/// <summary>Three processes of Divvy.Deadly under load. Like a container's runtime, it restarts one that has ended, and kills
/// one that exceeds its memory.</summary>
internal sealed class SupervisedCluster : IAsyncDisposable
{
    public const int Keys = 1000;

    private const long MaxBytes = 900L << 20;

    private static readonly string[] loadKinds = ["message", "timer", "effect", "call", "typed", "http", "nested"];

    private static readonly string[] timelineWords = ["crash", "quarantine", "session", "cannot be found", "deadly-", "Unhandled"];

    private readonly TempDirectory home = new("deadly");
    private readonly HttpClient http = new() { Timeout = TimeSpan.FromSeconds(40) };
    private readonly CancellationTokenSource stop = new();
    private readonly ConcurrentQueue<ChildProcess> started = [];
    private readonly ChildProcess[] running = new ChildProcess[3];
    private readonly int[] ports = [.. Enumerable.Range(0, 9).Select(_ => FreePort.Probe())];
    private readonly List<Task> loops = [];
    private Postgres? database;
    private bool hasServer;
    private int crashes;

    public int Crashes => Volatile.Read(ref crashes);

    public IEnumerable<string> Lines => started.SelectMany(process => process.Lines);

    public int Judgements => Lines.Count(line => line.Contains("may have crashed", StringComparison.Ordinal));

    /// <summary>What the processes have logged about crashes and sessions, and why they have ended.</summary>
    public string Timeline => string.Join('\n', Lines.Where(line => timelineWords.Any(line.Contains)));

    public string Tails => string.Join('\n', started.TakeLast(6).Select(process => process.Tail()));

    private string Admin => $"http://127.0.0.1:{ports[3]}";

    /// <param name="setup"><c>embedded</c>, <c>postgresql</c> or <c>servers</c>.</param>
    /// <param name="heapLimit">The limit of the managed heap, as .NET sets it in a container.</param>
    public async Task StartAsync(string setup, string? heapLimit = null)
    {
        hasServer = setup is "servers";
        if (setup is "postgresql")
        {
            database = new();
            await database.InitializeAsync();
        }

        if (hasServer)
            Launch("divvy", ["server", "--namespace=deadly", "--session-ttl=4s", $"--listen=127.0.0.1:{ports[4]}", $"--http=127.0.0.1:{ports[3]}"]);
        loops.AddRange(Enumerable.Range(0, 3).Select(index => SuperviseAsync(index, heapLimit)));
        await WaitUntilWholeAsync();
        loops.AddRange(Enumerable.Range(0, 8).Select(LoadAsync));
    }

    public void SetBug(string key, string bug)
    {
        File.WriteAllText(home.File("next"), bug);
        File.Move(home.File("next"), home.File(key), overwrite: true);
    }

    public Task KillAsync(int index) => running[index].KillAsync();

    /// <summary>Kills the owner of a random shard, once that serves it.</summary>
    public async Task KillOwnerAsync(Random random)
    {
        var number = random.Next(20);
        var key = Enumerable.Range(0, Keys).Select(key => $"key-{key}").First(key => HashRange.Equal(number, 20).Contains(KeyHash.Of(key)));
        string? owner = null;
        await Eventually.Until(async () => IsSuccess(await StartWorkAsync("none", key)), () => $"{key}. {Tails}");
        await Eventually.Until(async () =>
        {
            owner = (string?)(await ReadAsync("shards"))?.AsArray().Single(shard => (string?)shard!["id"] == $"{number}")!["owner"];
            return owner is not null;
        }, "its owner");
        await KillAsync(owner![1] - '0');
    }

    /// <summary>Returns the status and the body, or the failure.</summary>
    public Task<string> StartWorkAsync(string kind, string key) =>
        SendAsync(HttpMethod.Post, $"http://127.0.0.1:{ports[Random.Shared.Next(3)]}/start/{kind}/{key}");

    public Task<string> GetAsync(string path) => SendAsync(HttpMethod.Get, Admin + path);

    /// <summary>Null: no server has responded.</summary>
    public async Task<JsonNode?> ReadAsync(string route) =>
        (await GetAsync($"/api/v1/namespaces/deadly/{route}")).Split(' ', 2) is ["200", var body] ? JsonNode.Parse(body) : null;

    public async Task<string> RunAsync(params string[] command)
    {
        await using var cli = ChildProcess.Start("dotnet", [PathOf("divvy"), .. command, "--server", Admin]);
        await cli.WaitForExitAsync();
        return string.Join('\n', cli.Lines);
    }

    /// <summary>Also waits for the last move. Deadly work whose shard moves while it runs would end two processes.</summary>
    public Task WaitUntilWholeAsync() => Eventually.Until(
        async () => await ReadAsync("shards") is JsonArray shards && IsBalanced(shards)
            && (await Task.WhenAll(ports[..3].Select(port => SendAsync(HttpMethod.Post, $"http://127.0.0.1:{port}/start/call/a")))).All(IsSuccess),
        () => $"three owners with equal shares. {Tails}");

    /// <summary>Stops all rebalancing until <see cref="AllowMovesAsync"/>. A shard whose owner dies still gets another.</summary>
    public async Task HoldMovesAsync()
    {
        await RequireApprovalAsync("on");
        await Eventually.Until(
            async () => await ReadAsync("shards") is JsonArray shards && shards.All(shard => (string?)shard!["phase"] == "stable"), "the last move");
    }

    public Task AllowMovesAsync() => RequireApprovalAsync("off");

    public static bool IsSuccess(string response) => response.StartsWith("200", StringComparison.Ordinal);

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var process in started)
            await process.DisposeAsync();
        await (database?.DisposeAsync() ?? Task.CompletedTask);
        http.Dispose();
        home.Dispose();
    }

    private static bool IsBalanced(JsonArray shards)
    {
        var stable = shards.Where(shard => (string?)shard!["phase"] == "stable");
        var shares = stable.Select(shard => (string?)shard!["owner"]).OfType<string>().CountBy(owner => owner);
        return shares.Select(share => share.Value).Order().SequenceEqual([6, 7, 7]);
    }

    private static string PathOf(string program)
    {
        var configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        var built = Path.Combine(Checkout.Root, "test", program, "bin", configuration, "net11.0");
        return Path.Combine(program is "divvy" ? AppContext.BaseDirectory : built, $"{program}.dll");
    }

    private static long MemoryOf(ChildProcess child)
    {
        try
        {
            using var process = Process.GetProcessById(child.Id);
            return process.WorkingSet64;
        }
        catch (Exception ended) when (ended is ArgumentException or InvalidOperationException)
        {
            return 0;
        }
    }

    private Task RequireApprovalAsync(string setting) => Eventually.HoldsAsync(async () =>
    {
        var output = await RunAsync("approve", "--require", setting, "-n", "deadly", "--output", "json");
        output.ShouldMatch(setting is "on" ? "\"required\": ?true" : "\"required\": ?false");
    });

    private ChildProcess Launch(string program, string[] arguments, string? heapLimit = null)
    {
        var variables = new Dictionary<string, string?> { ["DOTNET_GCHeapHardLimit"] = heapLimit, ["TMPDIR"] = home.Path };
        var process = ChildProcess.Start("dotnet", [PathOf(program), .. arguments], variables, home.Path);
        started.Enqueue(process);
        return process;
    }

    private string[] SettingsOf(int index)
    {
        if (hasServer)
            return [$"Servers=http://127.0.0.1:{ports[4]}", $"InstanceId=n{index}"];
        string[] node = [$"Node:Admin=127.0.0.1:{ports[3 + index]}", $"Node:Address=127.0.0.1:{ports[6 + index]}"];
        var peers = string.Join(',', ports[6..].Select(port => $"127.0.0.1:{port}"));
        return database is null
            ? [.. node, $"Node:Name=n{index}", $"Node:DataDirectory=d{index}", "Node:BootstrapExpect=3", $"Node:Peers={peers}"]
            : [.. node, $"Store:ConnectionString={database.Connection}"];
    }

    private async Task SuperviseAsync(int index, string? heapLimit)
    {
        string[] arguments =
        [
            $"--urls=http://127.0.0.1:{ports[index]}", $"--Bugs={home.Path}", "--Logging:LogLevel:Microsoft=Warning",
            // A node that has just started logs its judgements at this level.
            "--Logging:LogLevel:Divvy.Coordination.CoordinationServer=Debug",
            "--Logging:Console:FormatterName=simple", "--Logging:Console:FormatterOptions:SingleLine=true",
            "--Logging:Console:FormatterOptions:TimestampFormat=HH:mm:ss.fff ", .. SettingsOf(index).Select(setting => $"--Divvy:{setting}"),
        ];
        while (true)
        {
            running[index] = Launch("Divvy.Deadly", arguments, heapLimit);
            while (!running[index].HasExited && MemoryOf(running[index]) < MaxBytes)
                await Task.Delay(100, stop.Token);
            await running[index].KillAsync();
            Interlocked.Increment(ref crashes);
            await Task.Delay(500, stop.Token);
        }
    }

    private async Task LoadAsync(int seed)
    {
        var random = new Random(seed);
        while (true)
        {
            // A request for a shard without an owner must not hold up the load on the others.
            var request = StartWorkAsync(loadKinds[random.Next(loadKinds.Length)], $"key-{random.Next(Keys)}");
            await Task.WhenAny(request, Task.Delay(200, stop.Token));
            await Task.Delay(40, stop.Token);
        }
    }

    private async Task<string> SendAsync(HttpMethod method, string url)
    {
        try
        {
            using var request = new HttpRequestMessage(method, url);
            using var response = await http.SendAsync(request, stop.Token);
            return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException or System.Net.Sockets.SocketException)
        {
            return failure.Message;
        }
    }
}
