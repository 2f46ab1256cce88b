using System.Diagnostics;
using Divvy.Coordination.Admin;
using Divvy.TestKit;
using Divvy.TestKit.Databases;

namespace Divvy.PostgresBench;

/// <summary>Three nodes grow from 20 to 200 shards under load. The node with the controller is killed meanwhile. Only
/// requests that were sent to that node may fail.</summary>
internal sealed class GrowthRun(HttpClient http, string? connection) : DisposableGroup
{
    private const int Target = 200;

    private readonly List<Node> nodes = [];

    public static async Task<int> RunAsync(bool kills, bool hasDatabase)
    {
        await using var postgres = hasDatabase ? new Postgres { Settings = [] } : null;
        await (postgres?.InitializeAsync() ?? Task.CompletedTask);
        using var http = new HttpClient();
        await using var run = new GrowthRun(http, postgres?.Connection);
        await run.StartAsync();
        return await run.GrowAsync(kills) ? 0 : 1;
    }

    private async Task StartAsync()
    {
        int[] ports = [FreePort.Probe(), FreePort.Probe(), FreePort.Probe()];
        var cluster = connection is null
            ? $"--Divvy:Node:Peers={string.Join(',', ports.Select(port => $"127.0.0.1:{port}"))}"
            : $"--Divvy:Store:ConnectionString={connection}";
        foreach (var port in ports)
        {
            var folder = Own(new TempDirectory()).Path;
            var url = $"http://127.0.0.1:{FreePort.Probe()}";
            var admin = $"127.0.0.1:{FreePort.Probe()}";
            string[] arguments =
            [
                "bank-node", cluster, $"--urls={url}", $"--Divvy:Node:Name=n{port}", $"--Divvy:Node:Address=127.0.0.1:{port}",
                $"--Divvy:Node:Admin={admin}",
            ];
            var environment = new Dictionary<string, string?> { ["TMPDIR"] = folder };
            var process = Own(ChildProcess.Start(Environment.ProcessPath!, arguments, environment, workingDirectory: folder));
            nodes.Add(new(process, $"n{port}", url, $"http://{admin}/api/v1/namespaces/{Cluster.Space}"));
        }

        foreach (var node in nodes)
            await node.Process.WaitForLineAsync(line => line.Contains("has session"), "a started node");
        await UntilAsync(view => view is { Instances: 3, ShardsOwned: 20, ShardsMoving: 0 });
    }

    private async Task<bool> GrowAsync(bool kills)
    {
        var load = new TransferLoad(http, [.. nodes.Select(node => node.Url)]);
        using var stop = new CancellationTokenSource();
        var running = load.RunAsync(stop.Token);
        await Eventually.Until(() => load.Durations.Count > 3000, () => $"the first transfers: {load.Failures.FirstOrDefault()}");
        load.Durations.Clear();
        var watch = Stopwatch.StartNew();
        (await http.PatchAsJsonAsync(nodes[0].Namespace, new { shards = Target })).EnsureSuccessStatusCode();
        var killed = kills ? await KillControllerAsync(load) : null;
        await UntilAsync(view => view is { Shards: Target, ShardsOwned: Target, ShardsMoving: 0, GrowsTo: null });
        Console.WriteLine($"{Target} shards after {watch.Elapsed.TotalSeconds:0.0} s");
        await Task.Delay(TimeSpan.FromSeconds(3));
        await stop.CancelAsync();
        await running.Within("the last transfers");

        var wrong = await load.CountWrongAccountsAsync();
        for (var tries = 0; tries < 15 && wrong > 0; tries++)
        {
            await Task.Delay(TimeSpan.FromSeconds(2));
            wrong = await load.CountWrongAccountsAsync();
        }

        var failures = load.Failures.Where(failure => failure.Url != killed?.Url).ToList();
        failures.ForEach(failure => Console.Error.WriteLine(failure.Error));
        Console.WriteLine($"{load.Durations.Count} requests, the slowest in {load.Durations.Max().TotalSeconds:0.0} s");
        Console.WriteLine($"{load.Failures.Count - failures.Count} failed attempts of requests to the killed node, {failures.Count} of others; {wrong} wrong accounts");
        return failures.Count == 0 && wrong == 0;
    }

    private async Task<Node> KillControllerAsync(TransferLoad load)
    {
        var view = await UntilAsync(view => view.Shards >= 60);
        if (view.Shards == Target)
            throw new InvalidOperationException("The growth ended before the kill.");
        var victim = nodes.Single(node => view.Leader!.StartsWith(node.Name, StringComparison.Ordinal));
        await victim.Process.KillAsync();
        nodes.Remove(victim);
        load.Urls = [.. nodes.Select(node => node.Url)];
        Console.WriteLine($"killed the controller at {view.Shards} shards");
        return victim;
    }

    private async Task<NamespaceView> UntilAsync(Func<NamespaceView, bool> condition)
    {
        NamespaceView view = null!;
        await Eventually.Until(
            async () => condition(view = (await http.GetFromJsonAsync<NamespaceView>(nodes[0].Namespace))!),
            () => $"a change of {view}\n{nodes[0].Process.Tail(40)}");
        return view;
    }

    private sealed record Node(ChildProcess Process, string Name, string Url, string Namespace);
}
