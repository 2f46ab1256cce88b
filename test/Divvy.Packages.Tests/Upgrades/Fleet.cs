using Divvy.TestKit;

namespace Divvy.Packages.Tests.Upgrades;

/// <summary>Three members of a store, a server that uses it as its etcd, and instances of two services, each of whichever
/// version. They are named as in docs/operate/upgrades.md.</summary>
internal sealed class Fleet(Stage stage)
{
    /// <summary>A server of the release may wait for ever for a question of another one, after it has given all else up.
    /// </summary>
    private static readonly TimeSpan releasedGrace = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, (ChildProcess Process, string Checkout)> running = [];
    private readonly Dictionary<(string Name, string Use), int> ports = [];

    public static string Today { get; } = PackageFeed.Repository(".");

    /// <summary>Of <c>divvy client</c>, which keeps a journal.</summary>
    public static string[] Echoes { get; } = ["default/i1", "default/i2"];

    /// <summary>Of samples/Counter, which has its counts in memory alone.</summary>
    public static string[] Counters { get; } = ["counters/c1", "counters/c2", "counters/c3"];

    public string[] Members { get; } = [Stage.FreeAddress(), Stage.FreeAddress(), Stage.FreeAddress()];

    public string Server { get; } = Stage.FreeAddress();

    public string Store => string.Join(',', Members.Select(member => Url(member, "listen")));

    /// <summary>As <c>--server</c> takes it.</summary>
    public string Addresses => $"{Url(Server, "listen")},{Store}";

    public IEnumerable<string> Checkouts => running.Values.Select(one => one.Checkout);

    public IEnumerable<string> Journals => Echoes.Select(Journal);

    public async Task StartAllAsync(string checkout)
    {
        foreach (var name in Members.Append(Server))
            Start(checkout, name);
        foreach (var (process, _) in running.Values)
            await process.WaitForLineAsync(line => line.Contains("Server is ready"), "ready", Stage.Patience);
        foreach (var name in Echoes.Concat(Counters))
            Start(checkout, name);
        foreach (var name in Echoes.Concat(Counters))
            await UntilServingAsync(name);
    }

    public async Task ReplaceAsync(string checkout, string name)
    {
        var (process, former) = running[name];
        var mayHang = former != Today && Members.Contains(name);
        process.Terminate();
        try
        {
            (await process.WaitForExitAsync(mayHang ? releasedGrace : Stage.Patience)).ShouldBe(0, process.Tail());
        }
        catch (TimeoutException) when (mayHang)
        {
            await process.KillAsync();
        }
        Start(checkout, name);
    }

    public Task UntilServingAsync(string instance) => stage.UntilAsync($"shards at {instance}", async () =>
        (await stage.Http.GetStringAsync($"http://{Server}/api/v1/namespaces/{instance.Split('/')[0]}/shards"))
        .Contains($"\"phase\":\"stable\",\"owner\":\"{Id(instance)}\""));

    private static string Id(string name) => name.Split('/', ':')[1];

    private void Start(string checkout, string name)
    {
        var program = Counters.Contains(name) ? Stage.Sample("Counter", checkout) : Stage.DivvyOf(checkout);
        running[name] = (stage.Start(program, Arguments(name), new() { ["DIVVY_ANONYMOUS"] = "admin" }), checkout);
    }

    private string[] Arguments(string name)
    {
        if (Counters.Contains(name))
            return ["--servers", Addresses, "--id", Id(name), "--urls", Url(name, "http"), "--Logging:LogLevel:Microsoft=Warning"];
        if (Echoes.Contains(name))
        {
            return
            [
                "client", "--server", Addresses, "--clients", "1", "--id", Id(name), "--duration", "0s",
                "--http", $"{Port(name, "http")}", "--journal", Journal(name),
            ];
        }

        // Eleven processes share a machine that may be slow.
        string[] server = ["server", "--listen", $"{Port(name, "listen")}", "--http", name, "--shards", "40", "--session-ttl", "30s"];
        return name == Server
            ? [.. server, "--namespace", "counters", "--etcd", Store]
            :
            [
                .. server, "--namespace", "default", "--name", Id(name), "--data-dir", stage.Folder.File(Id(name)),
                "--peers", string.Join(',', Members.Select(member => $"{Id(member)}={Url(member, "peer")}")),
            ];
    }

    private string Journal(string instance) => stage.Folder.File($"{Id(instance)}.journal");

    private string Url(string name, string use) => $"http://127.0.0.1:{Port(name, use)}";

    private int Port(string name, string use) =>
        ports.TryGetValue((name, use), out var port) ? port : ports[(name, use)] = FreePort.Probe();
}
