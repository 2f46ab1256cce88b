using Divvy.Client.Etcd;
using Divvy.Coordination.Admin;
using Divvy.Simulation.Faults;
using Divvy.Simulation.Runs;
using Divvy.Simulation.World;
using Divvy.Store.Metrics;

namespace Divvy.Simulation.Nodes;

/// <summary>One to seven nodes, or as many as <c>--members</c> says, start in any order on empty disks,
/// with faults from the first moment on, and write values while an operator moves, splits, merges and adds shards. Once all
/// has healed they have to be one cluster with all its voters, in which every key can be written. Then one of the
/// <see cref="NodeOperations"/> follows.</summary>
internal sealed class NodeWorkload : IWorkload
{
    public IReadOnlyList<FaultKind> FaultKinds => NodeFaults.Kinds;

    public IReadOnlyList<FaultKind> FurtherKinds { get; } = [FaultKind.HungDisk, FaultKind.SyncFails];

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
        var growth = new Growth(run);
        while (world.Now <= options.Faulty)
        {
            await world.Delay(TimeSpan.FromSeconds(1));
            if (run.Random.Pick(run.Machines).Running is { } node)
                node.Watch(node.RunAsync(() => MeddleAsync(run, node)));
            growth.AskSometimes();
        }

        world.Trace.Add(TraceKind.Phase, "run", "heals");
        if (await RequireServiceAsync(run, options.HealWithin) && await growth.RequireAsync(options.HealWithin)
            && await new NodeOperations(run).RunOneAsync() && await RequireServiceAsync(run, options.HealWithin)
            && world.Fork("quiet").Chance(0.1))
            await RequireCompactionAsync(run);
        run.Writes.Judge();
    }

    /// <summary>A quiet cluster writes too little to compact its history by size, so it must do that by age.</summary>
    private static async Task RequireCompactionAsync(NodeRun run)
    {
        run.RejectsWrite = () => true;
        await run.World.Delay(TimeSpan.FromSeconds(15));
        var revision = Stores().Max(store => store.Revision);
        run.Report.Count("quiet periods");
        await run.RequireAsync(
            "history",
            $"revision {revision} is not compacted",
            TimeSpan.FromSeconds(150),
            () => Stores().All(store => store.CompactedRevision >= revision));

        IEnumerable<StoreSnapshot> Stores() => run.Members.Select(machine => machine.Running!.Loop.Server!.Store.Snapshot());
    }

    private static Task<bool> RequireServiceAsync(NodeRun run, TimeSpan within)
    {
        var begun = run.Writes.Begun;
        return run.RequireAsync("liveness", "no cluster of all nodes that writes every key", within, () =>
        {
            run.Machines.ForEach(machine => machine.Start());
            return run.IsSettled && run.Writes.AllWrittenSince(begun);
        });
    }

    public static async Task MeddleAsync(NodeRun run, NodeProcess node)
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
