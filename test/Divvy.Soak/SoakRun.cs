using System.Diagnostics;
using System.Text.Json;
using Divvy.Programs.Findings;
using Divvy.Programs.Generation;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;
using Divvy.Programs.Running;
using Divvy.Soak.Nodes;
using Divvy.TestKit.Databases;

namespace Divvy.Soak;

/// <summary>Runs one generated script after another on one cluster, and reports the verdicts.</summary>
internal sealed class SoakRun(SoakOptions options, TextWriter output)
{
    /// <summary>A round that takes this much longer than its script hangs.</summary>
    private static readonly TimeSpan maxOvertime = TimeSpan.FromMinutes(10);

    /// <summary>Each round uses new keys, and deleted entities leave marks for up to nine days. Those pass in 18 rounds.</summary>
    private static readonly TimeSpan skippedBeforeRound = TimeSpan.FromHours(12);

    private readonly Settings settings = Swarm.DrawSettings(options.Seed) with
    {
        Nodes = Fleet.Size,
        Database = options.HasDatabase,
        Skew = 0,
        // Receipts and stored responses outlive their rounds, and would fill a small store for good.
        Megabytes = 512,
    };

    private readonly Outside outside = new(TimeProvider.System);
    private readonly Journal journal = new();
    private readonly Tally tally = new();
    private readonly ReleaseFaults releaseFaults = ReleaseFaults.OfLastRelease();
    private readonly ResourceHistory resources = new();
    private readonly SeedCycle seeds = new(options.Seed);
    private Script? script;
    private int rounds;
    private int failedRounds;

    private bool MayContinue => failedRounds == 0 || options.KeepGoing;

    /// <summary>Returns whether no round has failed and no resource keeps growing. Cancellation abandons the round in progress.</summary>
    public async Task<bool> RunAsync(CancellationToken cancellationToken)
    {
        output.WriteLine($"Seed {options.Seed} on {options.Engine}: {settings}");
        var clock = Stopwatch.StartNew();
        await using var server = await OutsideServer.StartAsync(outside);
        await using var postgres = options.HasDatabase ? new Postgres() : null;
        string[] arguments = [$"--Outside={server.Urls.Single()}", $"--Settings={JsonSerializer.Serialize(settings)}"];
        await using var fleet = new Fleet(options.Previous ?? options.Node, arguments, postgres, journal) { HasSurvivor = options.HasSurvivor };
        try
        {
            if (postgres is not null)
                await postgres.InitializeAsync();
            await fleet.Clock.BuildAsync();
            await RunRoundsAsync(fleet, cancellationToken);
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            rounds = Math.Max(0, rounds - 1);
            output.WriteLine("Interrupted. The round in progress was not judged.");
        }
        catch (Exception failure)
        {
            journal.Failures.Enqueue($"The soak cannot continue: {failure}");
            ReportFailures(fleet, verdict: null);
        }

        var growth = resources.FindGrowth();
        output.WriteLine(resources);
        growth.ForEach(output.WriteLine);
        output.WriteLine(tally);
        if (options.Previous is not null)
            output.WriteLine(releaseFaults);
        output.WriteLine($"Performed: {journal.Summarize()}");
        output.WriteLine($"{rounds} rounds on {options.Engine} in {clock.Elapsed.TotalMinutes:F1} minutes, {failedRounds} failed");
        return failedRounds == 0 && growth.Count == 0;
    }

    private static string Describe(Dictionary<string, double> sample) => string.Join("; ", sample.Select(one => $"{one.Key}: {one.Value:F0}"));

    private async Task RunRoundsAsync(Fleet fleet, CancellationToken cancellationToken)
    {
        await using var cluster = new ProcessCluster(fleet, journal);
        var upgrade = options.Previous is null ? null : new RollingUpgrade(fleet, options.Previous, options.Node, journal);
        await cluster.HealAsync().WaitAsync(cancellationToken);
        var clock = Stopwatch.StartNew();
        var roundsBeforeRest = 0;
        var loaded = TimeSpan.Zero;
        while (loaded < options.Duration && MayContinue)
        {
            fleet.Clock.Advance(skippedBeforeRound);
            var phase = new UpgradePhase(rounds - roundsBeforeRest);
            var runner = BeginRound(cluster, seeds.Next(clock.Elapsed), hasFormerRelease: upgrade is not null && !phase.HasOnlyCurrentBuild);
            if (upgrade is not null)
                cluster.Upgrade = upgrade.StepAsync(phase, options.RoundLength * Random.Shared.NextDouble(), runner);
            await RunRoundAsync(fleet, runner, cancellationToken);
            if (await ResourceMeter.TryMeasureAsync(fleet, cluster).WaitAsync(maxOvertime, cancellationToken) is { } sample)
            {
                resources.Add(clock.Elapsed, sample);
                output.WriteLine($"  {Describe(sample)}");
            }

            loaded = clock.Elapsed;
            if (resources.IsRestDue(loaded, options.Duration) && MayContinue)
            {
                clock.Stop();
                await RestAsync(fleet, cluster, upgrade, loaded, cancellationToken);
                clock.Start();
                roundsBeforeRest = rounds;
            }
        }
    }

    /// <summary>Rests on the current build, and leaves all nodes on the build with which the soak began.</summary>
    private async Task RestAsync(Fleet fleet, ProcessCluster cluster, RollingUpgrade? upgrade, TimeSpan at, CancellationToken cancellationToken)
    {
        output.WriteLine($"Resting after round {rounds}");
        if (upgrade is not null)
            await upgrade.ReplaceAllAsync(cluster, isUpgrade: true).WaitAsync(cancellationToken);
        await Rest.WaitAsync(fleet.Clock, cancellationToken);
        var sample = await ResourceMeter.TryMeasureAsync(fleet, cluster).WaitAsync(maxOvertime, cancellationToken);
        resources.AddRest(at, sample ?? throw new IOException("A node did not respond during a rest."));
        output.WriteLine($"  {Describe(sample)}");
        foreach (var line in await Rest.DescribeValuesAsync(cluster))
            output.WriteLine(line);
        if (upgrade is not null)
            await upgrade.ReplaceAllAsync(cluster, isUpgrade: false).WaitAsync(cancellationToken);
        if (!journal.Failures.IsEmpty)
            ReportFailures(fleet, verdict: null);
    }

    private ScriptRunner BeginRound(ProcessCluster cluster, ulong seed, bool hasFormerRelease)
    {
        rounds++;
        journal.Note($"round {rounds}");
        var swarm = new SwarmOptions
        {
            IsSimulated = false,
            HasFormerRelease = hasFormerRelease,
            Round = rounds,
            Length = options.RoundLength,
            Programs = options.Programs,
        };
        script = Swarm.Draw(seed, settings, swarm);
        return new(cluster, outside, script, rounds);
    }

    private async Task RunRoundAsync(Fleet fleet, ScriptRunner runner, CancellationToken cancellationToken)
    {
        var clock = Stopwatch.StartNew();
        var verdict = await runner.RunAsync().WaitAsync(options.RoundLength + maxOvertime, cancellationToken);
        tally.Add(verdict);
        var byIsOfRelease = verdict.Findings.ToLookup(releaseFaults.TryExcuse);
        foreach (var finding in byIsOfRelease[false])
            journal.Failures.Enqueue($"{finding}");

        var commits = fleet.Nodes.Select(node => string.Concat(node.Version?.Split('+')[^1].Take(8) ?? "down"));
        output.WriteLine($"Round {rounds}, seed {script!.Seed}: {verdict.Programs} programs, {verdict.Turns} turns,"
            + $" {journal.Failures.Count} failures, {byIsOfRelease[true].Count()} known faults of the release,"
            + $" {clock.Elapsed.TotalSeconds:F0} s, nodes on {string.Join(' ', commits)}");
        if (!journal.Failures.IsEmpty)
            ReportFailures(fleet, verdict);
    }

    private void ReportFailures(Fleet fleet, Verdict? verdict)
    {
        failedRounds++;
        var failures = new List<string>();
        while (journal.Failures.TryDequeue(out var failure))
            failures.Add(failure);
        failures.ForEach(output.WriteLine);

        var directory = Path.Combine(options.Artifacts, $"{options.Engine}-seed-{options.Seed}-round-{rounds}");
        Directory.CreateDirectory(directory);
        File.WriteAllLines(Path.Combine(directory, "failures.txt"), failures);
        File.WriteAllText(Path.Combine(directory, "script.txt"), script?.ToString());
        File.WriteAllText(Path.Combine(directory, "runs.txt"), verdict?.Describe());
        File.WriteAllLines(Path.Combine(directory, "timeline.txt"), journal.Timeline);
        foreach (var node in fleet.Nodes)
            File.WriteAllLines(Path.Combine(directory, $"{node.Ports.Name}.log"), node.Log);
        output.WriteLine($"The script, its runs and the logs are in {directory}");
    }
}
