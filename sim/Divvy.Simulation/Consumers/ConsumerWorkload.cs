using Divvy.Simulation.Faults;
using Divvy.Simulation.Runs;
using Divvy.Simulation.World;
using Divvy.Streams.Consuming;

namespace Divvy.Simulation.Consumers;

/// <summary>Applications with generated processors read streams that are resharded, on either lease store. No checkpoint
/// may pass an unfinished record, none may be forgotten, and after the faults every record must be finished.</summary>
internal sealed class ConsumerWorkload : IWorkload
{
    private const int Applications = 4;

    private static readonly TimeSpan second = TimeSpan.FromSeconds(1);

    public IReadOnlyList<FaultKind> FaultKinds => [FaultKind.Crash, FaultKind.Pause, FaultKind.BadNetwork, FaultKind.Throttle];

    public async Task RunAsync(SimWorld world, SimulationOptions options, FaultPlan faults, RunReport report)
    {
        var random = world.Fork("consumers");
        var kind = random.Chance(0.3) ? LeaseStoreKind.Distributor : LeaseStoreKind.Table;
        report.Count($"runs on {kind}");
        // Each application judges its own quarantines.
        report.HasDeadlyWork = true;
        var streams = CreateStreams(world, random);
        var leases = new SimLeaseStores(world, kind, report);
        var applications = Enumerable.Range(0, Applications)
            .Select(number => new ConsumerApplication(world, $"app{number}", streams, leases, report)).ToList();
        var disorder = new ConsumerFaults(applications, leases);
        FaultInjector.Arm(world, faults, disorder);
        for (var end = world.Now + options.Faulty; world.Now < end;)
        {
            await world.Delay(random.Between(TimeSpan.Zero, second));
            streams.ForEach(static stream => stream.Content.Produce());
            Reshard(random.Pick(streams), random);
            if (random.Chance(0.3))
                random.Pick(applications).Change();
        }

        world.Trace.Add(TraceKind.Phase, "run", "heal");
        disorder.HealAll();
        foreach (var application in applications)
        {
            application.IsCalm = true;
            application.DeployLast();
        }
        streams.ForEach(static stream => stream.Content.Produce());
        await ConvergeAsync(world, applications, options.HealWithin, report);
    }

    private static List<NamedStream> CreateStreams(SimWorld world, SimRandom random)
    {
        const string Own = "arn:aws:kinesis:us-east-1:111122223333:stream/";
        const string Foreign = "arn:aws:kinesis:us-east-1:444455556666:stream/orders";
        return
        [
            new(world, Own + "orders", 0, random) { Name = "orders" },
            new(world, Own + "orders-v2", 1, random) { Name = "orders-v2" },
            new(world, Foreign, 2, random) { Name = Foreign },
        ];
    }

    private static void Reshard(NamedStream stream, SimRandom random)
    {
        if (!random.Chance(0.12))
            return;
        if (random.Chance(0.5) && stream.Content.Open.Count() < 4)
            stream.Content.Split();
        else
            stream.Content.Merge();
    }

    private static async Task ConvergeAsync(SimWorld world, List<ConsumerApplication> applications, TimeSpan within, RunReport report)
    {
        var end = world.Now + within;
        while (applications.Select(static application => application.Unfinished()).OfType<string>().FirstOrDefault() is { } unfinished)
        {
            if (world.Now > end)
            {
                report.Violated("every record is processed", $"{within.TotalSeconds:0} s after the faults: {unfinished}");
                return;
            }
            applications.ForEach(static application => application.KeepOneWorker());
            await world.Delay(second);
        }
    }
}
