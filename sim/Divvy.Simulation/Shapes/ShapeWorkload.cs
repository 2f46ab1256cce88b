using Divvy.Simulation.Databases;
using Divvy.Simulation.Faults;
using Divvy.Simulation.Nodes;
using Divvy.Simulation.Runs;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Shapes;

/// <summary>Nodes start and restart with random builds through faults, and keep their values in their store or in a
/// database. Once all has healed, one build is deployed. Every node must then be admitted, including those that have
/// had this build and were rejected.</summary>
internal sealed class ShapeWorkload : IWorkload
{
    public IReadOnlyList<FaultKind> FaultKinds { get; } = [.. NodeFaults.Kinds.Intersect(DatabaseFaults.Kinds)];

    public async Task RunAsync(SimWorld world, SimulationOptions options, FaultPlan faults, RunReport report)
    {
        var random = world.Fork("builds");
        var shared = random.Chance(0.35) ? new DatabaseRun(world, options.Members, report) : null;
        var run = shared?.Clusters[0] ?? new NodeRun(world, options.Members, report);
        var checker = new AdmissionChecker(report, shared?.Database);
        SimBuild? deployed = null;
        run.Starting = node =>
        {
            var build = deployed ?? (checker.HasServed && random.Chance(0.15) ? SimBuild.Breaking : random.Pick(SimBuild.Compatible));
            node.Shards.Shapes.Declare(build.Places);
            node.Watch(checker.WatchAsync(node, build));
        };
        run.Machines.ForEach(machine => machine.Start());
        FaultInjector.Arm(world, faults, new NodeFaults(run));
        while (world.Now <= options.Faulty)
        {
            await world.Delay(TimeSpan.FromSeconds(1));
            Disturb(run, random);
        }

        world.Trace.Add(TraceKind.Phase, "run", "heals");
        shared?.IsCalm = true;
        deployed = random.Pick(SimBuild.Latest);
        foreach (var node in run.Running.Where(node => checker.BuildOf(node) != deployed).ToList())
            node.Process.Crash();
        var begun = run.Writes.Begun;
        await run.RequireAsync("liveness", "no cluster of admitted nodes that writes every key", options.HealWithin, () =>
        {
            run.Machines.ForEach(machine => machine.Start());
            return run.Running.All(node => node.Shards.Shapes.Record is not null) && run.Writes.AllWrittenSince(begun);
        });
        run.Writes.Judge();
    }

    private static void Disturb(NodeRun run, SimRandom random)
    {
        var machine = random.Pick(run.Machines);
        if (machine.Running is not { } node)
            machine.Start();
        else if (node is { IsStopping: false, HasSession: true } && run.Running.Count() == run.Machines.Count && random.Chance(0.3))
            node.Watch(node.StopAsync(leaves: false));
        else if (random.Chance(0.2))
            node.Process.Deliver(node.Host.RestartSession);
        else
            node.Watch(node.RunAsync(() => NodeWorkload.MeddleAsync(run, node)));
    }
}
