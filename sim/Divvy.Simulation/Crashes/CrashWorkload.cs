using Divvy.Client.Containment;
using Divvy.Core.Keys;
using Divvy.Rpc.Sharding;
using Divvy.Simulation.Databases;
using Divvy.Simulation.Faults;
using Divvy.Simulation.Nodes;
using Divvy.Simulation.Runs;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Crashes;

/// <summary>The work of one key ends its process, beside quick and slow work of other keys. Nodes restart after random
/// delays, so the crashes can take the store's majority. Exactly that key must be quarantined, after three crashes (E27).
/// </summary>
internal sealed class CrashWorkload : IWorkload
{
    private const string DeadlyKey = "key-0";
    private const int Keys = 12;

    private bool isFound;
    private int crashes;

    /// <summary>Another crash would be evidence too, so the other workloads cover faults.</summary>
    public IReadOnlyList<FaultKind> FaultKinds => [];

    public async Task RunAsync(SimWorld world, SimulationOptions options, FaultPlan faults, RunReport report)
    {
        var random = world.Fork("crashes");
        var shared = random.Chance(0.5) ? new DatabaseRun(world, options.Members, report) { IsCalm = true } : null;
        var run = shared?.Clusters[0] ?? new NodeRun(world, options.Members, report);
        run.Starting = node => node.Watch(Task.WhenAll(Enumerable.Range(0, Keys).Select(key => WorkAsync(run, node, $"key-{key}"))));
        run.Machines.ForEach(machine => machine.Start());
        await run.RequireAsync("liveness", "no cluster", options.HealWithin, () => run.IsSettled && run.Writes.AllWrittenSince(0));

        report.HasDeadlyWork = true;
        var restartChance = random.Pick([0.02, 0.2, 1]);
        await run.RequireAsync("containment", "no quarantine", TimeSpan.FromMinutes(5), () => Restart() && (isFound || crashes > 3));
        var begun = run.Writes.Begun;
        restartChance = 1;
        await run.RequireAsync("liveness", "no cluster that writes every key", options.HealWithin, () => Restart() && (crashes > 3 || run.Writes.AllWrittenSince(begun)));
        if (crashes > 3)
            report.Violated("containment", $"the work of one key has ended {crashes} processes");
        run.Writes.Judge();

        bool Restart()
        {
            run.Machines.FindAll(_ => random.Chance(restartChance)).ForEach(machine => machine.Start());
            return true;
        }
    }

    private async Task WorkAsync(NodeRun run, NodeProcess node, string key)
    {
        var work = new WorkName { Kind = RunKind.Effect, Key = key, Method = "Work" };
        while (true)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(run.Random.Between(1, 600)), node.Process.Clock);
            if (!node.HasSession || node.Shards.Find(KeyHash.Of(key))?.Shard is not { } shard)
                continue;
            try
            {
                await node.Host.Guard.RunAsync(shard.Shard, work, _ => ExecuteAsync(run, node, key, shard.OwnershipEnded), default);
            }
            catch (QuarantineException) when (key == DeadlyKey && run.Report.HasDeadlyWork)
            {
                isFound = true;
            }
            catch (QuarantineException innocent)
            {
                run.Report.Violated("innocent work", innocent.Message);
            }
            catch (OperationCanceledException)
            {
                // The shard has left.
            }
        }
    }

    private async ValueTask ExecuteAsync(NodeRun run, NodeProcess node, string key, CancellationToken ownershipEnded)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(run.Random.Pick([0, 0, 10, 200, 1500])), node.Process.Clock, CancellationToken.None);
        ownershipEnded.ThrowIfCancellationRequested();
        if (key != DeadlyKey || !run.Report.HasDeadlyWork || !node.IsUp)
            return;
        crashes++;
        node.Process.Crash();
        await new TaskCompletionSource().Task;
    }
}
