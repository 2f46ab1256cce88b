using System.Globalization;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Lab.Experiments;
using Divvy.Lab.Measurement;
using Divvy.Lab.Rebalancing.Scenarios;
using Divvy.Lab.Rebalancing.Stages;
using Divvy.Lab.Streams.Production;
using Divvy.Streams.Hosting;
using Divvy.Streams.Kinesis;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Lab.Rebalancing;

/// <summary>The experiment of the guide as one asserting run: emulators, worker processes of this binary. Each
/// stage has a stream, an application and workers of its own: the guide's phases and what may befall a worker; the cap;
/// children that start at once; and many leases. Records flow through the first from phase 2 to its end, and are
/// accounted for there.</summary>
internal sealed class KclLab(
    KclSettings settings, CommandConsole console, TextWriter progress, Action<ScenarioReport> finished)
{
    /// <summary>Shards an emulator may hold for each that a stream begins with.</summary>
    private const int ShardsInAll = 4;

    private readonly ScenarioRunner runner = new(finished);

    private static Scenario<KclStage>[] OfTheGuide =>
    [
        new InitialSetup(), new SplitUnderLoad(), new ScaleUpWorkers(),
        new SteadyLeases(
            "cost", "what leases cost while records flow", settings => settings.Shards + settings.Splits),
        new LeaveInOrder(), new PauseWorker(), new KillWorker(),
    ];

    private static Scenario<KclStage>[] OfTheCap => [new CapLeases()];

    private static Scenario<KclStage>[] OfChildren => [new ChildrenAtOnce()];

    private static Scenario<KclStage>[] OfMany =>
    [
        new ManyLeases(), new SteadyLeases("many-cost", "what 500 quiet leases cost", settings => settings.ManyShards),
    ];

    /// <summary>Names of all scenarios, as <c>--only</c> takes them. Those of the guide build on each other.</summary>
    public static IReadOnlyList<string> Names =>
        [.. OfTheGuide.Concat(OfTheCap).Concat(OfChildren).Concat(OfMany).Select(scenario => scenario.Name)];

    public async Task<KclReport> RunAsync(CancellationToken cancellationToken)
    {
        var servers = Folder("servers");
        await using (var etcd = new LabEtcd(settings.Etcd, servers, progress))
        await using (var processes = new LabProcesses(servers) { Variables = LabRuntime.WithoutRecompiling })
        {
            await etcd.StartAsync(cancellationToken);
            var server = settings.UsesTable ? null : await StartServerAsync(processes, etcd, cancellationToken);
            await RunStageAsync("guide", OfTheGuide, settings.Shards, [], server, cancellationToken);
            await RunStageAsync("cap", OfTheCap, settings.Shards, [], server, cancellationToken);
            await RunStageAsync("children", OfChildren, shards: 1, [], server, cancellationToken);
            string[] quiet = ["--max-idle", new Duration(settings.ManyMaxIdle).ToString()];
            await RunStageAsync("many", OfMany, settings.ManyShards, quiet, server, cancellationToken);
        }
        var report = new KclReport(settings.LeaseStore, runner.Reports, settings.Folder);
        KclReportFiles.Write(report);
        return report;
    }

    private async Task RunStageAsync(
        string name,
        Scenario<KclStage>[] all,
        int shards,
        IReadOnlyList<string> workerArguments,
        string? server,
        CancellationToken cancellationToken)
    {
        var last = Array.FindLastIndex(all, scenario => IsWanted(scenario.Name));
        if (last < 0)
            return;
        await using var emulators = await LabEmulators.StartAsync(
            settings.UsesTable, shards * ShardsInAll, console, cancellationToken);
        var addresses = new LabAddresses(emulators.Kinesis, emulators.DynamoDb, server);
        using var kinesis = new KinesisClient(KinesisClientOptions.ForEmulator(addresses.Kinesis));
        var stream = $"{KclSettings.Stream}-{name}";
        await CreateAsync(kinesis, stream, shards, cancellationToken);
        await using var processes = new LabProcesses(Folder(name)) { Variables = LabRuntime.WithoutRecompiling };
        var options = addresses.ToOptions(settings, stream);
        await using var leases = LeaseStores.Create(
            options, kinesis, TimeProvider.System, NullLoggerFactory.Instance);
        var stage = new KclStage(
            settings, stream, options.ApplicationName, processes, kinesis, leases, addresses, workerArguments);
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<ProduceReport>? producing = null;
        string? failed = null;
        foreach (var scenario in all.Take(last + 1))
        {
            failed = await runner.RunAsync(scenario, failed, async report =>
            {
                if (scenario is SplitUnderLoad)
                {
                    var rate = settings.RecordsPerSecond ?? await KclBaseline.ChooseRateAsync(stage, cancellationToken);
                    producing = stage.ProduceAsync("lab", rate, enough.Token);
                    stage.Baseline = await KclBaseline.MeasureAsync(stage, rate, cancellationToken);
                }
                await RunAsync(scenario, stage, report, cancellationToken);
            });
        }
        if (producing is not null)
        {
            await enough.CancelAsync();
            await AccountAsync(stage, await producing, cancellationToken);
        }
        KclReportFiles.WritePicture(settings.Folder, name, stage);
    }

    private async Task RunAsync(
        Scenario<KclStage> scenario, KclStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        await progress.WriteLineAsync($"running {scenario.Name}: {scenario.Title}", CancellationToken.None);
        var looks = stage.Looks.Count;
        await scenario.RunAsync(stage, report, cancellationToken);
        if (scenario is SplitUnderLoad or ScaleUpWorkers or LeaveInOrder)
            RequireOwners(stage.Watch(looks), stage.Baseline, report);
    }

    /// <summary>A lease that had an owner has one at every look. A child's exists from its parent's end on and is taken
    /// at its owner's next reading: it may be seen without for as long as a child may take to begin.</summary>
    private static void RequireOwners(OwnershipWatch watch, Baseline baseline, ScenarioReport report)
    {
        report.Add(Bar.None("times a lease was seen that had lost its owner", watch.Abandoned));
        report.Add(Bar.Within(
            "longest time a new lease was seen without owner",
            watch.LongestNewMs,
            SplitUnderLoad.ChildLimitMs(baseline)));
        report.Fact(string.Create(
            CultureInfo.InvariantCulture,
            $"{watch.Looks} looks; {watch.New} leases were seen before they had their first owner"));
    }

    /// <summary>What became of the records, over all scenarios of the stage.</summary>
    private async Task AccountAsync(KclStage stage, ProduceReport produced, CancellationToken cancellationToken)
    {
        var report = new ScenarioReport("records: what became of them");
        await stage.DrainAsync(produced, cancellationToken);
        report.Add(Bar.None("records lost", stage.Audit.Lost(produced.Run, produced.Records)));
        report.Add(Bar.None("records out of their key's order", stage.Audit.OrderBreaks));
        report.Fact(string.Create(
            CultureInfo.InvariantCulture,
            $"{produced.Records} records over {settings.Keys} keys at {produced.PerSecond:0} per second; "
                + $"{stage.Audit.Duplicates} were redelivered after the kill and the pause"));
        var gaps = stage.History.HandoffGaps(0).ToList();
        report.Fact($"planned handoffs of all scenarios: {gaps.Count}, {Quantile.Describe(gaps)}");
        runner.Add(report);
    }

    private async Task<string> StartServerAsync(
        LabProcesses processes, LabEtcd etcd, CancellationToken cancellationToken)
    {
        var server = await processes.StartServerAsync(
            "server-1", settings.LeaseDuration, etcd.ServerArguments, cancellationToken);
        return server.Address;
    }

    private static async Task CreateAsync(
        IKinesisClient kinesis, string stream, int shards, CancellationToken cancellationToken)
    {
        try
        {
            await kinesis.CreateStreamAsync(stream, shards, cancellationToken);
            while ((await kinesis.DescribeStreamAsync(stream, cancellationToken)).Status != StreamStatus.Active)
                await Task.Delay(TimeSpan.FromMilliseconds(50), cancellationToken);
        }
        catch (KinesisException failure)
        {
            throw new CommandException(ExitCode.Failed, failure.Message, failure);
        }
    }

    private string Folder(string name) => Directory.CreateDirectory(Path.Combine(settings.Folder, name)).FullName;

    private bool IsWanted(string name) => settings.Only.Count == 0 || settings.Only.Contains(name);
}
