using Divvy.Coordination.Admin;
using Divvy.Programs.Language;
using Divvy.Simulation.Databases;
using Divvy.Simulation.Faults;
using Divvy.Simulation.Nodes;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Interpreters;

/// <summary>Performs the faults and the moves of a script on simulated nodes.</summary>
internal sealed class Disturbances(InterpreterNodes nodes)
{
    /// <summary>Sessions allow for clocks whose rates differ by this much.</summary>
    private const double MaxDrift = 0.04;

    private static readonly TimeSpan acceptAfter = TimeSpan.FromSeconds(12);

    /// <summary>The faults that the other workloads of nodes have too.</summary>
    private static readonly Dictionary<Op, FaultKind> kinds = new()
    {
        [Op.Crash] = FaultKind.Crash,
        [Op.PowerCut] = FaultKind.PowerCut,
        [Op.Freeze] = FaultKind.Pause,
        [Op.Isolate] = FaultKind.Isolate,
        [Op.Cut] = FaultKind.Cut,
        [Op.OneWay] = FaultKind.OneWay,
        [Op.BadNetwork] = FaultKind.BadNetwork,
        [Op.Quit] = FaultKind.Quit,
        [Op.CrashInDisk] = FaultKind.CrashInDisk,
        [Op.LostDisk] = FaultKind.LostDisk,
        [Op.HungDisk] = FaultKind.HungDisk,
        [Op.SyncFails] = FaultKind.SyncFails,
    };

    private readonly NodeRun run = nodes.Run;

    public async Task PerformAsync(Instruction fault)
    {
        run.World.Trace.Add(TraceKind.Fault, "script", $"{fault}");
        if (!fault.Op.IsFault())
        {
            await nodes.TryAdministerAsync(admin => ChangeShardAsync(admin, fault));
            return;
        }

        if (fault.Op == Op.FullShard)
        {
            await new Ballast(nodes, fault.Name).HoldAsync(fault.Duration);
            return;
        }

        nodes.Faults.Add(fault);
        var end = Begin(fault, nodes.MachineOf(fault));
        await run.World.Delay(fault.Duration);
        nodes.Faults.Remove(fault);
        run.World.Trace.Add(TraceKind.Fault, "script", $"{fault} ends");
        end?.Invoke();
    }

    /// <summary>Kills all nodes, makes a change, and starts them, also one that was lost.</summary>
    public void RestartAll(Action change)
    {
        new NodeFaults(run).PowerCut();
        change();
        foreach (var machine in run.Machines)
        {
            machine.IsRetired = false;
            machine.Start();
        }
    }

    private static void Restart(NodeMachine machine)
    {
        machine.Running?.Process.Crash();
        machine.Start();
    }

    /// <summary>Returns what ends the fault. Those that the nodes look up in their list of faults need nothing here.</summary>
    private Action? Begin(Instruction fault, NodeMachine machine)
    {
        var clock = machine.Running?.Process.Clock as SimClock;
        switch (fault.Op)
        {
            case Op.Lose when run.Machines.Count >= 3 && run.IsSettled:
                machine.IsRetired = true;
                machine.Running!.Process.Crash();
                return null;
            case Op.Quit when run.Machines.Exists(one => one.IsRetired):
                // A node that leaves would take the quorum with it.
                return null;
            case Op.Downgrade:
                Restart(machine);
                return () => Restart(machine);
            case Op.SlowDisk:
                machine.MemberDisk.Faults.SyncLatency = TimeSpan.FromMilliseconds(run.Random.Pick([50, 400, 2000]));
                return machine.HealDisks;
            case Op.FullDisk:
                machine.MemberDisk.Faults.IsFull = true;
                return (Action)machine.HealDisks + machine.Start;
            case Op.ClockStep when clock is not null:
                clock.Skew += fault.Duration;
                return () => clock.Skew -= fault.Duration;
            case Op.Drift when clock is not null:
                clock.Drift = run.Random.Pick([-MaxDrift, MaxDrift]);
                return () => clock.Drift = 0;
            case Op.Failover:
                var replica = nodes.Database.Copy();
                return () => FailOver(replica);
            case Op.Restore:
                return run.Database is null ? BackUpVolumes() : BackUpDatabase();
            case var op when kinds.TryGetValue(op, out var kind):
                var other = op is Op.Cut or Op.OneWay ? fault.Node + 1 : run.Random.Below(1000);
                return new NodeFaults(run).Strike(new(0, kind, default, default, fault.Node, other))?.Heal;
            default:
                return null;
        }
    }

    /// <summary>Only an instance that was serving continues by itself. If none has, an operator accepts the loss.</summary>
    private void FailOver(LeasedDatabase replica)
    {
        var beat = nodes.Database.Row.Beat;
        nodes.Database = replica;
        run.World.Schedule(acceptAfter, () =>
        {
            // A failover can also lose an epoch, or the acceptance of the failover before it.
            var isReported = run.Running.Any(node => node.Shards.Client.Problem?.Contains("is older than", StringComparison.Ordinal) == true);
            if (isReported || nodes.Database.Row.Beat < beat || !run.Running.Any(node => node.HasSession))
                nodes.Database.Accept();
        });
    }

    /// <summary>Returns what restores the backup, by the steps of docs/guides/postgresql.md.</summary>
    private Action BackUpDatabase()
    {
        var backup = nodes.Database.Copy();
        backup.Accept();
        return () => RestartAll(() => nodes.Database = backup);
    }

    /// <summary>Copies the volumes of all nodes while none runs, and returns what puts the copies back.</summary>
    private Action BackUpVolumes()
    {
        Dictionary<NodeMachine, NodeMachine> copies = [];
        RestartAll(() => copies = run.Machines.ToDictionary(machine => machine, machine => machine.Copy("copy")));
        return () => RestartAll(() =>
        {
            run.ForgetLog();
            run.Machines.ForEach(machine => machine.TakeDisksOf(copies[machine]));
        });
    }

    private async Task ChangeShardAsync(AdminServices admin, Instruction change)
    {
        var shards = admin.Find(NodeRun.Space).Shards.Keys.ToList();
        if (shards.Count == 0)
            return;
        var shard = shards[change.Number % shards.Count].Value;
        await (change.Op switch
        {
            Op.Split => new RangeAdmin(admin).SplitAsync(NodeRun.Space, shard, null, default),
            Op.Merge => new RangeAdmin(admin).MergeAsync(NodeRun.Space, shard, null, default),
            _ => (Task)new ShardAdmin(admin).MoveAsync(NodeRun.Space, shard, nodes.MachineOf(change).Name, default),
        });
    }
}
