using Divvy.Simulation.Faults;
using Divvy.Simulation.Runs;
using Divvy.Simulation.World;
using Divvy.Store.Disk;

namespace Divvy.Simulation.Restores;

/// <summary>The store goes back in time, three times in a run (R21): it is restored from any earlier backup, the same one
/// twice included, or recovered from a member that has fallen behind. Instances run on, some of them cut off from the
/// servers so that they keep believing in their sessions. No shard may have two owners, and every generation afterwards
/// must be above all that were served before.</summary>
internal sealed class RestoreWorkload : IWorkload
{
    private const int Disasters = 3;
    private const long Bump = 1_000_000;

    /// <summary>The plan needs a kind to draw; this workload makes its own disasters.</summary>
    public IReadOnlyList<FaultKind> FaultKinds => [FaultKind.PowerCut];

    public async Task RunAsync(SimWorld world, SimulationOptions options, FaultPlan faults, RunReport report)
    {
        var (run, random) = (new RestoreRun(world, options, report), world.Fork("restores"));
        var (tool, backups) = (world.Start("operator"), new List<IDisk>());
        var isServed = await ServedAsync(above: 0);
        for (var round = 0; isServed && round < Disasters; round++)
        {
            if (round == 0 || random.Chance(0.5))
                backups.Add(await StoreDisasters.BackUpAsync(run.Store, tool));
            var survivor = run.Store.Members is [var first, _, _, ..] && random.Chance(0.3) ? first : null;
            survivor?.Process!.Crash();
            await DeployAsync(run, random);
            await world.Delay(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(3)));

            var bump = random.Chance(0.5) ? Bump * (round + 1) * (round + 1) : 0;
            world.Trace.Add(TraceKind.Phase, "run", $"{(survivor is null ? "restore" : "recover")}, bump {bump}");
            report.Count(survivor is null ? "restores" : "recoveries");
            foreach (var member in run.Store.Members)
                member.Process!.Crash();
            run.Store = run.NewStore(survivor is null ? options.Members : 1);
            if (survivor is null)
                StoreDisasters.Restore(random.Pick(backups), run.Store, tool, bump);
            else
                StoreDisasters.Recover(survivor, run.Store, tool, bump);
            var highest = run.Shards.Max(layout => run.Owners.LastServed(layout.Shard).Value);
            using (Restart(run, random))
                await world.Delay(TimeSpan.FromSeconds(15));
            isServed = await ServedAsync(highest);
        }

        run.Owners.Close();

        async Task<bool> ServedAsync(long above)
        {
            var deadline = world.Now + options.HealWithin;
            while (!run.Shards.All(layout => run.Owners.OwnerOf(layout.Shard)?.Generation.Value > above))
            {
                if (world.Now > deadline)
                {
                    report.Violated("generations only grow", $"not every shard is served above generation {above}");
                    return false;
                }

                await world.Delay(TimeSpan.FromMilliseconds(250));
            }

            return true;
        }
    }

    /// <summary>Restarts instances, so that sessions begin and generations are issued that the backup lacks.</summary>
    private static async Task DeployAsync(RestoreRun run, SimRandom random)
    {
        for (var left = random.Between(1, 4); left > 0; left--)
        {
            var index = random.Below(run.Instances.Length);
            await run.Instances[index].StopAsync();
            run.Instances[index] = run.StartInstance(run.Instances[index].Name);
            await run.Store.World.Delay(TimeSpan.FromSeconds(2));
        }
    }

    /// <summary>Starts the new store and the servers at once. Some instances reach no server until the result is
    /// disposed.</summary>
    private static IDisposable Restart(RestoreRun run, SimRandom random)
    {
        var apart = run.Instances.Skip(1).Where(_ => random.Chance(0.4)).Select(instance => instance.Name).ToHashSet();
        foreach (var (index, server) in run.Servers.Index())
        {
            server.Process.Crash();
            run.Servers[index] = run.StartServer(server.Name);
        }

        run.Store.StartAll();
        return run.Network.Cut((from, to) => apart.Contains(from) || apart.Contains(to));
    }
}
