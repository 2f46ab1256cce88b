using System.Diagnostics;
using System.Globalization;
using Divvy.Commands.Processes;
using Divvy.Lab.Experiments;
using Divvy.Lab.Failover.Scenarios;
using Divvy.Lab.Failover.Stages;

namespace Divvy.Lab.Failover;

/// <summary>Runs the scenarios on three stages: many shards on one server; the usual number on one server; the same
/// on
/// three servers that share a store. Each stage has processes and a key prefix of its own and ends before the next.
/// </summary>
internal sealed class FailoverLab(LabSettings settings, TextWriter progress, Action<ScenarioReport> finished)
{
    private readonly ScenarioRunner runner = new(finished);

    /// <summary>The load of all stages; null: the first stage with a load has yet to choose it.</summary>
    private int? requestsPerSecond = settings.RequestsPerSecond;

    private static Scenario<LabStage>[] OfManyShards => [new FirstAssignment()];

    private static Scenario<LabStage>[] OfOneServer =>
        [new GracefulShutdown(), new ScaleUp(), new KillInstance(), new FastActivation(), new PauseInstance()];

    private static Scenario<LabStage>[] OfThreeServers => [new LoseController(), new RandomRounds()];

    /// <summary>Names of all scenarios, as <c>--only</c> takes them.</summary>
    public static IReadOnlyList<string> Names =>
        [.. OfManyShards.Concat(OfOneServer).Concat(OfThreeServers).Select(scenario => scenario.Name)];

    public async Task<LabReport> RunAsync(bool keep, CancellationToken cancellationToken)
    {
        await using var etcd = new LabEtcd(settings.Etcd, settings.Folder, progress) { KeepsKeys = keep };
        await etcd.StartAsync(cancellationToken);
        await RunStageAsync("many", OfManyShards, etcd.Endpoints, 1, cancellationToken);
        await RunStageAsync("one", OfOneServer, etcd.Endpoints, 1, cancellationToken);
        await RunStageAsync("three", OfThreeServers, etcd.Endpoints, 3, cancellationToken);
        var store = settings.Nodes switch
        {
            _ when settings.Etcd is not null => $"etcd at {etcd.Endpoints}",
            0 => "embedded, in memory",
            1 => "embedded, one durable node",
            _ => $"embedded, {settings.Nodes} durable nodes",
        };
        return new LabReport(store, settings.Seed, runner.Reports, keep ? settings.Folder : null);
    }

    private async Task RunStageAsync(
        string name, Scenario<LabStage>[] all, string? etcd, int servers, CancellationToken cancellationToken)
    {
        var scenarios = all.Where(IsWanted).ToList();
        if (scenarios.Count == 0)
            return;
        var folder = Path.Combine(settings.Folder, name);
        Directory.CreateDirectory(folder);
        var hasMany = scenarios[0] is FirstAssignment;
        await using var processes = new LabProcesses(folder)
        {
            Variables = hasMany ? null : LabRuntime.WithoutRecompiling,
        };
        var stage = new LabStage(settings, processes, name, hasMany ? LabSettings.ManyShards : settings.Shards);
        var failed = await runner.SetUpAsync(async () =>
        {
            await progress.WriteLineAsync($"starting stage {name}");
            var start = Stopwatch.GetTimestamp();
            await StartServersAsync(stage, processes, etcd, servers, cancellationToken);
            stage.ServerStartTime = Stopwatch.GetElapsedTime(start);
            if (!hasMany)
                await SetAsync(stage, cancellationToken);
        });
        foreach (var scenario in scenarios)
        {
            await progress.WriteLineAsync($"running {scenario.Name}: {scenario.Title}", CancellationToken.None);
            failed = await runner.RunAsync(
                scenario, failed, report => scenario.RunAsync(stage, report, cancellationToken));
        }
    }

    /// <summary>Starts the instances and rehearses once: one more joins and leaves, so that every process has given
    /// shards
    /// away and taken some. What is measured later is how long a move takes, not how long its code takes to compile.
    /// </summary>
    private async Task SetAsync(LabStage stage, CancellationToken cancellationToken)
    {
        foreach (var batch in Enumerable.Range(1, settings.Instances - 1).Chunk(2 * Environment.ProcessorCount))
            await Task.WhenAll(batch.Select(_ => stage.StartInstancesAsync(1, http: true, cancellationToken)));
        await stage.StartInstancesAsync(1, http: true, settings.HandoffDelay, cancellationToken);
        await stage.SettleAsync(cancellationToken);
        var extra = await stage.StartInstancesAsync(1, http: true, cancellationToken);
        await stage.SettleAsync(cancellationToken);
        await stage.DrainAsync(extra);
        await stage.SettleAsync(cancellationToken);
        await MeasureBaselineAsync(stage, cancellationToken);
    }

    private async Task MeasureBaselineAsync(LabStage stage, CancellationToken cancellationToken)
    {
        if (requestsPerSecond is not { } rate)
        {
            var trial = await LabLoad.MeasureAsync(stage, Baseline.TrialPerSecond, cancellationToken);
            rate = trial.SustainedPerSecond;
            requestsPerSecond = rate;
        }
        stage.Baseline = await Baseline.MeasureAsync(() => LabLoad.MeasureAsync(stage, rate, cancellationToken));
        await progress.WriteLineAsync(stage.Baseline.ToString(), CancellationToken.None);
    }

    private async Task StartServersAsync(
        LabStage stage, LabProcesses processes, string? etcd, int count, CancellationToken cancellationToken)
    {
        List<string> arguments =
        [
            "--namespace", stage.Name, "--shards", stage.Shards.ToString(CultureInfo.InvariantCulture),
            "--prefix", $"{LabEtcd.Prefix}{stage.Name}",
        ];
        if (etcd is null && settings.Nodes > 1)
        {
            await StartNodesAsync(stage, processes, arguments, cancellationToken);
            return;
        }

        string[] folder = settings.Nodes == 1 ? ["--data-dir", Path.Combine(processes.Folder, "data")] : [];
        if (count > 1 && etcd is null)
        {
            // The process that holds the store cannot be killed, so it holds nothing else that matters here.
            etcd = (await processes.StartServerAsync(
                "store", LabSettings.SessionTtl, folder, cancellationToken)).Address;
            folder = [];
        }
        arguments.AddRange(etcd is null ? folder : ["--etcd", etcd]);
        for (var number = 1; number <= count; number++)
        {
            var id = string.Create(CultureInfo.InvariantCulture, $"server-{number}");
            stage.Servers.Add(await processes.StartServerAsync(
                id, LabSettings.SessionTtl, arguments, cancellationToken));
        }
    }

    /// <summary>Starts servers that are members of one store. They start together: none is ready before most of them
    /// are there.</summary>
    private async Task StartNodesAsync(
        LabStage stage, LabProcesses processes, IReadOnlyList<string> arguments, CancellationToken cancellationToken)
    {
        var nodes = NodePlan.Create(processes.Folder, "server-", settings.Nodes);
        var starting = nodes.Select(node => processes.StartServerAsync(
            node.Name, LabSettings.SessionTtl, [.. arguments, .. node.Arguments], cancellationToken)).ToList();
        stage.Servers.AddRange(await Task.WhenAll(starting));
    }

    private bool IsWanted(Scenario<LabStage> scenario) =>
        (settings.Only.Count == 0 || settings.Only.Contains(scenario.Name))
        && (scenario is not RandomRounds || settings.Rounds > 0);
}
