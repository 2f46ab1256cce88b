using Divvy.Lab.Experiments;
using Divvy.Lab.HotPartition.Reports;
using Divvy.Lab.HotPartition.Scenarios;
using Divvy.Lab.HotPartition.Shards;
using Divvy.Lab.HotPartition.Stages;
using Divvy.Lab.HotPartition.Tracing;

namespace Divvy.Lab.HotPartition;

/// <summary>The runbook of the lab as one asserting run, on processes of its own.</summary>
/// <param name="settings">How the lab is set up.</param>
/// <param name="duration">How long each load runs.</param>
/// <param name="only">Names of the scenarios to run; none: all.</param>
/// <param name="report">Where the report goes; null: there is none.</param>
/// <param name="progress">Is told what goes on.</param>
/// <param name="finished">Is given the report of each scenario.</param>
internal sealed class HotPartitionLab(
    HotSettings settings,
    TimeSpan duration,
    IReadOnlyCollection<string> only,
    string? report,
    TextWriter progress,
    Action<ScenarioReport> finished)
{
    private readonly ScenarioRunner runner = new(finished);

    /// <summary>Names of all scenarios, as <c>--only</c> takes them.</summary>
    public static IReadOnlyList<string> Names => [.. All(null!).Select(scenario => scenario.Name)];

    public async Task<HotReport> RunAsync(CancellationToken cancellationToken)
    {
        await using var collector = await TraceCollector.StartAsync(cancellationToken);
        await progress.WriteLineAsync("starting the lab", CancellationToken.None);
        await using var etcd = new LabEtcd(settings.Etcd, settings.Folder, progress);
        await etcd.StartAsync(cancellationToken);
        await using var stack = await HotStack.StartAsync(
            settings with { Collector = collector.Address, ServerArguments = etcd.ServerArguments }, cancellationToken);
        using var client = new HotClient(settings);
        await using var watch = new ShardWatch(client);
        var stage = new HotStage(settings, client, watch, duration);
        foreach (var scenario in All(collector).Where(scenario => only.Count == 0 || only.Contains(scenario.Name)))
        {
            if (scenario is DashboardQueries && !stack.HasPrometheus)
            {
                await progress.WriteLineAsync(
                    "skipping dashboard: Prometheus is not on the PATH (Debian: prometheus)", CancellationToken.None);
                continue;
            }
            await progress.WriteLineAsync($"running {scenario.Name}: {scenario.Title}", CancellationToken.None);
            // They do not build on each other: what one could not do keeps no other from its work.
            await runner.RunAsync(scenario, null, result => scenario.RunAsync(stage, result, cancellationToken));
        }
        var shard = new DataShardSettings
        {
            Servers = [],
            Namespace = HotSettings.Namespace,
            Id = 0,
            Port = 0,
            ServiceTime = settings.ServiceTime,
            Slots = settings.Slots,
        };
        var result = new HotReport(runner.Reports, shard.Capacity, report);
        if (report is not null)
            result.Pages(HotPictures.Draw(stage.Runs, watch.Loads, watch.Marks)).Write(report, result);
        return result;
    }

    private static Scenario<HotStage>[] All(TraceCollector collector) =>
    [
        new KeyMapping(), new UniformLoad(), new ZipfianLoad(), new CelebrityLoad(), new CachedCelebrity(),
        new HotKeysCached(), new HundredAtOnce(), new KeyTraces(collector), new DashboardQueries(),
    ];
}
