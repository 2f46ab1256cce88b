using Divvy.Commands.Output;
using Divvy.Commands.Processes;
using Divvy.Lab.EtcdLab.Clusters;
using Divvy.Lab.EtcdLab.Dashboards;
using Divvy.Lab.EtcdLab.Scenarios;
using Divvy.Lab.EtcdLab.Stages;
using Divvy.Lab.Experiments;

namespace Divvy.Lab.EtcdLab;

/// <summary>Runs scenarios, each with a Prometheus of its own, so that no panel shows what another scenario did.
/// </summary>
internal sealed class EtcdLabRun(RunSettings settings, TextWriter progress, Action<ScenarioReport> finished)
{
    /// <summary>Until Prometheus has scraped what happened last.</summary>
    private static readonly TimeSpan lastScrapes = TimeSpan.FromSeconds(2);

    private readonly List<ReportPicture> pictures = [];
    private readonly List<string> leftOut = settings.WithoutPrometheus is { } why ? [$"the dashboards: {why}"] : [];

    /// <summary>In the order of their numbers in the guide.</summary>
    public static IReadOnlyList<EtcdScenario> All { get; } =
    [
        new PutsAndRanges(), new FsyncDelay(), new NetworkDelay(), new SizeLimit(), new Compaction(),
        new Defragmentation(),
    ];

    public IReadOnlyList<ReportPicture> Pictures => pictures;

    /// <summary>With none named, runs all that the cluster allows. A named one that it does not allow fails.</summary>
    public async Task<EtcdReport> RunAsync(IReadOnlyList<EtcdScenario> named, CancellationToken cancellationToken)
    {
        var runner = new ScenarioRunner(finished);
        foreach (var scenario in named.Count > 0 ? named : All)
        {
            if (cancellationToken.IsCancellationRequested)
            {
                leftOut.Add($"{scenario.Name}: the lab was stopped");
                continue;
            }
            await progress.WriteLineAsync($"running {scenario.Name}: {scenario.Title}", CancellationToken.None);
            try
            {
                await StageAsync(runner, scenario, isNamed: named.Count > 0, cancellationToken);
            }
            catch (Exception end) when (end is CommandException or OperationCanceledException && runner.Reports.Any())
            {
                // Neither Ctrl-C nor a cluster that did not start is to cost the report of the scenarios before.
                var why = end is CommandException ? end.Message : "the lab was stopped";
                runner.Add(new ScenarioReport($"{scenario.Name}: {scenario.Title}") { Failure = why });
            }
        }
        return new EtcdReport(settings.Subject, runner.Reports, leftOut);
    }

    private async Task StageAsync(ScenarioRunner runner, EtcdScenario scenario, bool isNamed, CancellationToken stop)
    {
        using var folder = new ScratchFolder();
        await using var processes = new LabProcesses(folder.Path);
        await using var cluster = new OwnCluster(ClusterFor(scenario), processes);
        var target = settings.Given ?? await cluster.StartAsync(stop);
        var lack = Lack(scenario, target);
        if (lack is not null && !isNamed)
            leftOut.Add(lack);
        else
            await runner.RunAsync(scenario, lack, report => PlayAsync(scenario, target, processes, report, stop));
    }

    private static string? Lack(EtcdScenario scenario, LabTarget target) => scenario switch
    {
        { NeedsFailpoints: true } when target.Failpoints.Count == 0 =>
            $"{scenario.Name} needs failpoints: --failpoints with --endpoints, strace on the PATH with --etcd",
        { NeedsBridges: true } when target.Bridges.Count == 0 =>
            $"{scenario.Name} needs bridges between the members: --bridges",
        _ => null,
    };

    private ClusterSettings ClusterFor(EtcdScenario scenario) => settings.Own with
    {
        BridgeFlags = scenario.NeedsBridges ? [] : null,
        QuotaBytes = scenario.FillsTheStore ? settings.Own.QuotaBytes : ClusterSettings.StandardQuota,
    };

    private async Task PlayAsync(
        EtcdScenario scenario, LabTarget target, LabProcesses processes, ScenarioReport report, CancellationToken stop)
    {
        var prometheus = settings.WithoutPrometheus is null
            ? await LabPrometheus.StartAsync(target, FreePort.Find(), processes, stop)
            : null;
        using var http = new LabHttp(target.Access.Channels);
        await using var session = await target.ConnectAsync(stop);
        var stage = new EtcdStage(target, session, http, settings.Scale, report, stop);
        try
        {
            await scenario.RunAsync(stage, report, stop);
            if (target.UsesStrace && stage.Faults.HasSlept)
                report.Fact("this etcd has no failpoints: strace delayed its system calls, and slowed all others");
            leftOut.AddRange(stage.Omissions);
            await DrawAsync(scenario, stage, prometheus, report, stop);
        }
        finally
        {
            if (settings.Given is not null)
                await Task.WhenAll(stage.Faults.HealAsync(), GivenCluster.ClearAsync(target));
        }
    }

    private async Task DrawAsync(
        EtcdScenario scenario, EtcdStage stage, Uri? prometheus, ScenarioReport report, CancellationToken stop)
    {
        if (prometheus is not null)
            await Task.Delay(lastScrapes, stop);
        var ended = DateTimeOffset.UtcNow;
        var picture = new DashboardPicture(
            (ended - stage.Began).TotalSeconds, [.. report.Timeline.Select(step => step.AtMs / 1000)]);
        Add("clients", "What the clients saw", ClientCharts.Of(stage.Loads, stage.Began));
        if (prometheus is null)
            return;
        using var http = new LabHttp();
        var reader = new PanelReader(http, prometheus, stage.Began, ended);
        foreach (var name in scenario.Dashboards)
        {
            var dashboard = Dashboard.Load(name);
            var panels = await Task.WhenAll(dashboard.Panels.Select(panel => reader.ReadAsync(panel, stop)));
            Add(name, dashboard.Title, panels);
            report.Add(Bar.AtLeast(
                $"panels of '{dashboard.Title}' with data", panels.Count(panel => !panel.LacksData), panels.Length));
            foreach (var kind in panels.Where(one => one.LacksData || one.Highest == 0).GroupBy(one => one.LacksData))
                report.Fact($"{(kind.Key ? "no data" : "0 throughout")}: {Titles(kind)}");
        }

        void Add(string name, string title, PanelChart[] panels) => pictures.Add(new ReportPicture(
            $"{scenario.Name}-{name}", title, picture.Draw($"{scenario.Name}: {title}", panels), report));

        static string Titles(IEnumerable<PanelChart> panels) => string.Join("; ", panels.Select(panel => panel.Title));
    }
}
