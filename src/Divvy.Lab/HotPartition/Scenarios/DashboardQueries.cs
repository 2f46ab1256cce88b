using System.Text.Json;
using Divvy.Commands.Output;
using Divvy.Lab.Experiments;
using Divvy.Lab.HotPartition.Stages;

namespace Divvy.Lab.HotPartition.Scenarios;

/// <summary>What people look at: Prometheus reaches every part of the lab, and every query of the dashboard has an
/// answer.</summary>
internal sealed class DashboardQueries()
    : Scenario<HotStage>("dashboard", "Prometheus sees everything, and the dashboard shows it")
{
    private const string Dashboard = "grafana/hot-partition.json";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    public override async Task RunAsync(HotStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        using var client = new HotClient(stage.Settings, HotSettings.At(stage.Settings.PrometheusPort));
        var (up, all) = await TargetsAsync(client, cancellationToken);
        report.Add(Bar.IsTrue("targets are all up", all > 0 && up == all));
        report.Fact($"{up} of {all} targets are up");
        var queries = Queries().ToList();
        var silent = new List<string>();
        foreach (var query in queries)
        {
            var answer = await client.GetAsync($"/api/v1/query?query={Uri.EscapeDataString(query)}", cancellationToken);
            if (answer.GetProperty("data").GetProperty("result").GetArrayLength() == 0)
                silent.Add(query);
        }
        report.Add(Bar.IsTrue("the dashboard has queries", queries.Count > 0));
        report.Add(Bar.None("of them without data", silent.Count));
        foreach (var query in silent)
            report.Fact($"no data: {query}");
    }

    /// <summary>The queries of the dashboard in deploy/grafana.</summary>
    internal static IEnumerable<string> Queries()
    {
        using var stream = typeof(DashboardQueries).Assembly.GetManifestResourceStream(Dashboard)!;
        using var dashboard = JsonDocument.Parse(stream);
        return
        [
            .. from panel in dashboard.RootElement.GetProperty("panels").EnumerateArray()
               where panel.TryGetProperty("targets", out _)
               from target in panel.GetProperty("targets").EnumerateArray()
               select target.GetProperty("expr").GetString()!,
        ];
    }

    /// <summary>Prometheus needs a moment until it has asked everybody once.</summary>
    private static async Task<(int Up, int All)> TargetsAsync(HotClient client, CancellationToken cancellationToken)
    {
        var (up, all) = (0, 0);
        for (var waited = TimeSpan.Zero; waited < Patience && (all == 0 || up < all); waited += Pause)
        {
            try
            {
                var answer = await client.GetAsync("/api/v1/targets?state=active", cancellationToken);
                var targets = answer.GetProperty("data").GetProperty("activeTargets").EnumerateArray().ToList();
                (up, all) = (targets.Count(target => target.GetProperty("health").GetString() == "up"), targets.Count);
            }
            catch (CommandException) when (waited + Pause < Patience)
            {
                // It is still starting.
            }
            await Task.Delay(Pause, cancellationToken);
        }
        return (up, all);
    }
}
