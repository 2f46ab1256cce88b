using Divvy.TestKit;

namespace Divvy.PostgresBench.GoingBack;

/// <summary>Three processes of <see cref="BillingNode"/> with disks and fixed ports.</summary>
/// <param name="table">The connection string of the projected table.</param>
/// <param name="charges">The directory in which the provider records its charges.</param>
internal sealed class BillingFleet(string table, string charges) : DisposableGroup
{
    private readonly Ports[] ports = [new(), new(), new()];
    private readonly List<ChildProcess> running = [];
    private string folder = "";

    /// <summary>The database of the next start; empty: the nodes use their embedded store.</summary>
    public string Connection { get; set; } = "";

    public string Admin => $"127.0.0.1:{ports[0].Admin}";

    public IReadOnlyList<string> Urls => [.. ports.Select(one => $"http://127.0.0.1:{one.Http}")];

    public string Tails => string.Join("\n\n", running.Select(node => node.Tail(30)));

    public void ReplaceDisks() => folder = Own(new TempDirectory()).Path;

    public async Task StartAsync()
    {
        while (running.Count < ports.Length)
            StartNext();
        using var http = new HttpClient();
        foreach (var url in Urls)
            await Eventually.Until(() => IsReadyAsync(http, url), () => $"ready nodes: {Tails}");
    }

    public async Task KillAsync()
    {
        await Task.WhenAll(running.Select(node => node.KillAsync()));
        running.Clear();
    }

    /// <summary>Starts the nodes on a backup of the embedded store, with their work paused.</summary>
    public async Task RestoreAsync(string backup)
    {
        ReplaceDisks();
        await Cluster.RunDivvyAsync(
            "store", "restore", backup, "--pause", "--name", "n0", "--peers", $"n0=http://127.0.0.1:{ports[0].Node}", "--data-dir", $"{folder}/0");
        StartNext();
        await running[0].WaitForLineAsync(line => line.Contains("Node is ready"), "the restored node");
        await StartAsync();
    }

    /// <summary>Runs a command of the admin API.</summary>
    public Task<string> AdministerAsync(params string[] command) => Cluster.RunDivvyAsync([.. command, "--server", $"http://{Admin}"]);

    private static async Task<bool> IsReadyAsync(HttpClient http, string url)
    {
        try
        {
            using var response = await http.GetAsync($"{url}/ready");
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private void StartNext()
    {
        var index = running.Count;
        var address = $"127.0.0.1:{ports[index].Node}";
        var peers = string.Join(',', ports.Select(one => $"127.0.0.1:{one.Node}"));
        string[] arguments =
        [
            "billing", $"--urls={Urls[index]}", $"--Table={table}", $"--Charges={charges}", $"--Divvy:Store:ConnectionString={Connection}",
            $"--Divvy:Node:Name=n{index}", $"--Divvy:Node:Address={address}", $"--Divvy:Node:Listen={address}", $"--Divvy:Node:Peers={peers}",
            $"--Divvy:Node:Admin=127.0.0.1:{ports[index].Admin}", $"--Divvy:Node:DataDirectory={folder}/{index}",
        ];
        running.Add(Own(ChildProcess.Start(Environment.ProcessPath!, arguments, workingDirectory: AppContext.BaseDirectory)));
    }

    private sealed class Ports
    {
        public int Http { get; } = FreePort.Probe();

        public int Node { get; } = FreePort.Probe();

        public int Admin { get; } = FreePort.Probe();
    }
}
