using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Divvy.Packages.Tests.Pages;
using Divvy.TestKit;

namespace Divvy.Packages.Tests.Deployments;

/// <summary>Runs the services of deploy/compose/distributor-lab.yml as processes on free ports.</summary>
[Trait("Category", "Slow")]
public sealed partial class DistributorLabTests : IAsyncLifetime
{
    private readonly TempDirectory directory = new();
    private readonly HttpClient prometheus = new() { BaseAddress = new Uri($"http://127.0.0.1:{FreePort.Probe()}/api/v1/") };
    private readonly Dictionary<string, string> ports = [];
    private readonly List<ChildProcess> started = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var process in started)
        {
            await process.KillAsync();
            await process.DisposeAsync();
        }
        prometheus.Dispose();
        directory.Dispose();
    }

    [InstalledFact("etcd", "prometheus")]
    public async Task Dashboard_AfterMovesAndACrashUnderLoad_HasDataForEveryQuery()
    {
        var services = ComposeFile.Parse(WithFreePorts("deploy/compose/distributor-lab.yml")).Services;
        services["etcd"].Environment["ETCD_DATA_DIR"] = directory.File("etcd");
        started.Add(ChildProcess.Start("etcd", [], services["etcd"].Environment));
        await Start("server").WaitForLineAsync(line => line.Contains("Server is ready"), "the server is ready");
        await StartPrometheusAsync();
        var crashing = Start("instance-1");
        await UntilAsync("divvy_shards{phase='stable'} == 20");
        Start("instance-2");
        Start("instance-3");
        await UntilAsync("divvy_sessions == 3 and on() divvy_move_duration_seconds_count");
        Start("load");

        await crashing.KillAsync();

        await UntilAsync("divvy_sessions == 2 and on() divvy_redistribution_seconds_count{planned='no'}");
        await UntilAsync("divvy_load_max_shard_request_rate < divvy_load_max_instance_request_rate > 0");
        await UntilAsync("divvy_load_max_instance_request_rate < divvy_load_request_rate");
        var dashboard = JsonNode.Parse(Page.Text("deploy/grafana/shards.json").Replace("$job", "divvy").Replace("$namespace", "default"))!;
        var queries = dashboard["panels"]!.AsArray().SelectMany(panel => panel!["targets"]!.AsArray()).Select(target => (string)target!["expr"]!).ToList();
        queries.ShouldNotBeEmpty();
        foreach (var query in queries)
        {
            // NaN fails both comparisons. In a healthy cluster, only these two gauges are 0.
            var isZero = query.Contains("divvy_shards_unowned") || query.Contains("divvy_instances_suspended");
            await UntilAsync($"({query}) {(isZero ? "==" : ">")} 0");
        }
        foreach (var variable in dashboard["templating"]!["list"]!.AsArray().Skip(1))
        {
            var choices = LabelValues().Match((string)variable!["query"]!).Groups;
            await UntilAsync($"{choices[1].Value} and on({choices[2].Value}) divvy_sessions{{job='divvy',namespace='default'}}");
        }

        ChildProcess Start(string service)
        {
            started.Add(ChildProcess.Start(Stage.Divvy, services[service].Command));
            return started[^1];
        }
    }

    [GeneratedRegex(@"(?<=127\.0\.0\.1:|--http=)\d{4}")]
    private static partial Regex Port();

    [GeneratedRegex(@"^label_values\((.+), (\w+)\)$")]
    private static partial Regex LabelValues();

    private string WithFreePorts(string path) => Port().Replace(Page.Text(path), port =>
    {
        if (!ports.TryGetValue(port.Value, out var free))
            ports[port.Value] = free = FreePort.Probe().ToString(CultureInfo.InvariantCulture);
        return free;
    });

    private async Task StartPrometheusAsync()
    {
        var configuration = directory.File("prometheus.yml");
        await File.WriteAllTextAsync(configuration, WithFreePorts("deploy/prometheus/distributor-lab.yml"));
        started.Add(ChildProcess.Start(
            "prometheus",
            [$"--config.file={configuration}", $"--storage.tsdb.path={directory.File("series")}", $"--web.listen-address={prometheus.BaseAddress!.Authority}"]));
        await started[^1].WaitForLineAsync(line => line.Contains("ready to receive web requests"), "Prometheus is ready");
    }

    private Task UntilAsync(string query) => Eventually.Until(
        async () =>
        {
            var response = await prometheus.GetFromJsonAsync<JsonNode>($"query?query={Uri.EscapeDataString(query)}");
            return response!["data"]!["result"]!.AsArray().Count > 0;
        },
        $"a result of {query}");
}
