using Divvy.Client.Etcd;
using Divvy.Coordination.Admin;
using Divvy.Simulation.Faults;
using Divvy.Simulation.Runs;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Nodes;

/// <summary>One to seven nodes start in any order on empty disks, with faults from the first moment on, and write
/// values while an operator moves, splits and merges shards. Once all has healed they have to be one cluster with all
/// its voters, in which every key can be written.</summary>
internal sealed class NodeWorkload : IWorkload
{
    public IReadOnlyList<FaultKind> FaultKinds => NodeFaults.Kinds;

    public async Task RunAsync(SimWorld world, SimulationOptions options, FaultPlan faults, RunReport report)
    {
        var run = new NodeRun(world, options.Members, report);
        var target = new NodeFaults(run);
        var spread = TimeSpan.FromSeconds(run.Random.Pick([0.01, 0.3, 3, 10]));
        foreach (var machine in run.Machines)
            world.Schedule(run.Random.Between(TimeSpan.Zero, spread), machine.Start);
        if (run.Random.Chance(0.4))
        {
            // They start apart.
            var kind = run.Random.Pick([FaultKind.Split, FaultKind.Cut, FaultKind.Isolate]);
            var apart = new Fault(0, kind, default, default, run.Random.Below(1000), run.Random.Below(1000));
            world.Schedule(run.Random.Between(TimeSpan.Zero, options.Faulty), target.Strike(apart)!.Value.Heal);
        }

        FaultInjector.Arm(world, faults, target);
        while (world.Now <= options.Faulty)
        {
            await world.Delay(TimeSpan.FromSeconds(1));
            if (run.Random.Pick(run.Machines).Running is { } node)
                node.Watch(node.RunAsync(() => MeddleAsync(run, node)));
        }

        world.Trace.Add(TraceKind.Phase, "run", "heals");
        await RequireServiceAsync(run, options.HealWithin);
        run.Writes.Judge();
    }

    private static async Task RequireServiceAsync(NodeRun run, TimeSpan within)
    {
        var (begun, deadline) = (run.Writes.Begun, run.World.Now + within);
        while (!run.IsSettled || !run.Writes.AllWrittenSince(begun))
        {
            if (run.World.Now > deadline)
            {
                var views = run.Running.Select(node => $"{node.Name} knows " + string.Join(
                    ' ', node.Loop.Answer(null).Members.Select(one => one.IsVoter ? one.Name : $"({one.Name})")));
                run.Report.Violated("liveness", run.IsSettled ? "a key cannot be written" : string.Join("; ", views));
                return;
            }

            foreach (var machine in run.Machines)
                machine.Start();
            await run.World.Delay(TimeSpan.FromMilliseconds(200));
        }
    }

    private static async Task MeddleAsync(NodeRun run, NodeProcess node)
    {
        if (node.Loop.Server?.Coordination is not { } server
            || server.Mirror.Current.Find(NodeRun.Space) is not { Shards.Count: > 0 } space)
            return;
        var (admin, shard) = (server.AdminServices, run.Random.Pick([.. space.Shards.Keys]).Value);
        try
        {
            await (run.Random.Below(4) switch
            {
                0 => new RangeAdmin(admin).SplitAsync(space.Name, shard, null, default),
                1 => new RangeAdmin(admin).MergeAsync(space.Name, shard, null, default),
                _ => (Task)new ShardAdmin(admin).MoveAsync(space.Name, shard, run.Random.Pick(run.Machines).Name, default),
            });
            run.Report.Count("moves, splits and merges asked for");
        }
        catch (Exception refusal) when (refusal is AdminException or EtcdException or ObjectDisposedException)
        {
            // An operator may ask for what cannot be, or ask a node that stops.
        }
    }
}
