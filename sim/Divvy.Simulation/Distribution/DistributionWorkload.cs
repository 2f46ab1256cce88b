using Divvy.Simulation.Faults;
using Divvy.Simulation.Runs;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Distribution;

/// <summary>
/// The distributor's life: servers, instances and callers over a store, while operators deploy, scale, drain and move.
/// <para>Phases: everything starts, and must come to work; faults strike; everything heals, and must come to work
/// again; then a calm, in which operators go on and no request may fail; instances whose handlers fail, of which
/// the others must notice next to nothing; last, where there are typed calls, far too many of them.</para>
/// </summary>
internal sealed class DistributionWorkload : IWorkload
{
    /// <summary>Share of the runs that have typed calls.</summary>
    private const double CallShare = 0.4;

    /// <summary>Share of the runs in which a firewall blocks application ports.</summary>
    private const double BlockedPortShare = 0.3;

    private static readonly TimeSpan startWithin = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan look = TimeSpan.FromMilliseconds(250);

    public IReadOnlyList<FaultKind> FaultKinds =>
    [
        FaultKind.Crash, FaultKind.PowerCut, FaultKind.Pause, FaultKind.Isolate, FaultKind.Split, FaultKind.OneWay,
        FaultKind.Cut, FaultKind.BadNetwork, FaultKind.Clog, FaultKind.Drift, FaultKind.SlowDisk, FaultKind.SyncFails,
        FaultKind.CrashInDisk, FaultKind.Deaf, FaultKind.Behind, FaultKind.Severed, FaultKind.Tear, FaultKind.Quit,
        FaultKind.Oversleep, FaultKind.Sick,
    ];

    public IReadOnlyList<FaultKind> AimedKinds { get; } =
    [
        FaultKind.LateGoodbye, FaultKind.StaleServer, FaultKind.GoneAgain, FaultKind.Severed, FaultKind.OldController,
    ];

    public IReadOnlyList<FaultKind> FurtherKinds { get; } = [FaultKind.StaleServer, FaultKind.OldController];

    public AimChoice Aims { get; } = new(
        Enum.GetValues<Moment>(),
        [
            FaultKind.Crash, FaultKind.Crash, FaultKind.Pause, FaultKind.Pause, FaultKind.Isolate, FaultKind.OneWay,
            FaultKind.Cut, FaultKind.Clog, FaultKind.Deaf, FaultKind.Behind, FaultKind.Tear, FaultKind.Quit,
            FaultKind.Oversleep, FaultKind.Sick,
        ],
        Enum.GetValues<Part>());

    public async Task RunAsync(SimWorld world, SimulationOptions options, FaultPlan faults, RunReport report)
    {
        var settings = DistributionSettings.Draw(world.Fork("settings"), options.Shards);
        settings = settings with { HasCalls = world.Fork("calls").Chance(CallShare) };
        Enter(world, $"start: {settings}");
        var cluster = new DistributionCluster(world, options, settings, report);
        await ConvergeAsync(world, cluster, report, "after the start", startWithin).ConfigureAwait(false);

        Enter(world, "faults");
        var operators = new Operators(world, cluster, report);
        var disorder = new DistributionFaults(cluster);
        cluster.Weather.IsStormy = true;
        FaultInjector.Arm(world, faults, disorder);
        var operating = operators.RunAsync(world.Now + options.Faulty, mayFail: true);
        await world.Delay(options.Faulty).ConfigureAwait(false);

        Enter(world, "heal");
        await disorder.HealAllAsync().ConfigureAwait(false);
        cluster.Weather.IsStormy = false;
        cluster.Store.HealAll();
        await operating.ConfigureAwait(false);
        await operators.TakeBackAllAsync().ConfigureAwait(false);
        // A session that the faults kept from renewing may still end of it: it is renewed or over after this.
        await world.Delay(settings.SessionTtl).ConfigureAwait(false);
        await ConvergeAsync(world, cluster, report, "after the faults", options.HealWithin).ConfigureAwait(false);

        Enter(world, "calm");
        await operators.RunAsync(world.Now + (options.Faulty / 2), mayFail: false).ConfigureAwait(false);
        await operators.TakeBackAllAsync().ConfigureAwait(false);
        await ConvergeAsync(world, cluster, report, "after the calm", options.HealWithin).ConfigureAwait(false);

        if (settings.IsReshaped)
            await operators.EndReshapingAsync().ConfigureAwait(false);
        Enter(world, "sick days");
        await new SickDays(world, cluster, operators, report).RunAsync().ConfigureAwait(false);
        await ConvergeAsync(world, cluster, report, "after the sick days", options.HealWithin).ConfigureAwait(false);
        if (world.Fork("firewall").Chance(BlockedPortShare))
        {
            Enter(world, "blocked ports");
            await new BlockedPorts(world, cluster, report).RunAsync().ConfigureAwait(false);
            await ConvergeAsync(world, cluster, report, "after the blocked ports", options.HealWithin).ConfigureAwait(false);
        }

        await StopCallersAsync(world, cluster, report).ConfigureAwait(false);
        if (settings.HasCalls && cluster.Callers is [var caller, ..])
        {
            Enter(world, "rush");
            await new Rush(world, caller, report).RunAsync().ConfigureAwait(false);
        }

        cluster.Owners.Close();
    }

    private static void Enter(SimWorld world, string phase) => world.Trace.Add(TraceKind.Phase, "run", phase);

    public static async Task ConvergeAsync(
        SimWorld world, DistributionCluster cluster, RunReport report, string when, TimeSpan within)
    {
        var (began, progressed, least) = (world.Now, world.Now, int.MaxValue);
        Dictionary<string, int> highest = [];
        while (Convergence.Missing(cluster) is { } missing)
        {
            // The budget of moves decides how long balancing takes. A dead end, or a cycle, brings no new minimum.
            var most = cluster.Records.Shards.Values.CountBy(shard => shard.Record.Owner?.Session.Value ?? 0)
                .Select(owner => owner.Value).DefaultIfEmpty().Max();
            // A count from before the shards have their records would be a minimum that no balance reaches.
            var needed = cluster.Settings.IsReshaped ? 1 : cluster.Settings.Namespace.Shards;
            if (most < least && cluster.Records.Shards.Count >= needed)
                (progressed, least) = (world.Now, most);
            // With weights, an instance can be filling up while the largest keeps its shards.
            foreach (var (instance, count) in Convergence.CountServed(cluster))
            {
                if (count > highest.GetValueOrDefault(instance))
                    (progressed, highest[instance]) = (world.Now, count);
            }

            if (world.Now - progressed > within)
            {
                report.Violated("everything works again", $"{within.TotalSeconds:0} s {when}: {missing}");
                return;
            }

            await world.Delay(look).ConfigureAwait(false);
        }

        cluster.Weather.Recovered();
        report.Count($"seconds until it worked {when}", (long)(world.Now - began).TotalSeconds);
    }

    public static async Task StopCallersAsync(SimWorld world, DistributionCluster cluster, RunReport report)
    {
        foreach (var caller in cluster.Callers)
            caller.Stop();
        foreach (var gateway in cluster.Gateways)
            gateway.Stop();
        var all = Task.WhenAll(
            cluster.Callers.Select(caller => caller.Working)
                .Concat(cluster.Gateways.Select(gateway => gateway.Working)));
        if (await Task.WhenAny(all, world.Delay(startWithin)).ConfigureAwait(false) != all)
            report.Violated("no request fails", "a request was neither answered nor given up at its deadline");
        else
            await all.ConfigureAwait(false);
    }
}
