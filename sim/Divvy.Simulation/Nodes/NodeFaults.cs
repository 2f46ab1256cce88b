using Divvy.Simulation.Faults;

namespace Divvy.Simulation.Nodes;

/// <summary>What goes wrong with nodes.</summary>
internal sealed class NodeFaults(NodeRun run) : IFaultTarget
{
    public static IReadOnlyList<FaultKind> Kinds { get; } =
    [
        FaultKind.Crash, FaultKind.PowerCut, FaultKind.Pause, FaultKind.Isolate, FaultKind.Split, FaultKind.OneWay,
        FaultKind.Cut, FaultKind.BadNetwork, FaultKind.CrashInDisk, FaultKind.Quit, FaultKind.LostDisk,
    ];

    /// <summary>A cluster bears the loss of one disk at a time.</summary>
    private bool MayLoseOne => run.Eligible.Count >= 3 && run.IsSettled;

    public (string Text, Action Heal)? Strike(Fault fault)
    {
        var machine = run.Machines[fault.Target % run.Machines.Count];
        var (one, other) = (machine.Name, run.Machines[fault.Other % run.Machines.Count].Name);
        var half = run.Machines.Where((_, index) => ((fault.Other >> index) & 1) == 1).Select(it => it.Name).ToList();
        return fault.Kind switch
        {
            FaultKind.Isolate => Cut(one, (from, to) => from == one || to == one),
            FaultKind.Split => Cut(string.Join(", ", half), (from, to) => half.Contains(from) != half.Contains(to)),
            FaultKind.OneWay => Cut($"{one} to {other}", (from, to) => (from, to) == (one, other)),
            FaultKind.Cut => Cut($"{one}, {other}", (from, to) => (from, to) == (one, other) || (to, from) == (one, other)),
            FaultKind.BadNetwork => ("all", run.Network.Disturb(
                (_, _) => true, link => link with { Loss = 0.1, Duplication = 0.05, Reordering = 0.2 }).Dispose),
            FaultKind.PowerCut => ("all", PowerCut()),
            _ => machine.Running is { } node && Strike(fault, machine, node) is { } heal ? (one, heal) : null,
        };
    }

    /// <summary>Returns what starts them again.</summary>
    public Action PowerCut()
    {
        var struck = run.Machines.Where(machine => machine.Running is not null).ToList();
        struck.ForEach(machine => machine.Running!.Process.Crash());
        return () => struck.ForEach(machine => machine.Start());
    }

    private Action? Strike(Fault fault, NodeMachine machine, NodeProcess node)
    {
        switch (fault.Kind)
        {
            case FaultKind.Pause:
                node.Process.Pause();
                return node.Process.Resume;
            case FaultKind.CrashInDisk:
                machine.RecordDisk.Faults.CrashesAfter = machine.MemberDisk.Faults.CrashesAfter = fault.Other % 20;
                return (Action)machine.HealDisks + machine.Start;
            case FaultKind.HungDisk:
                machine.MemberDisk.Faults.IsHung = true;
                return machine.HealDisks;
            case FaultKind.SyncFails:
                machine.MemberDisk.Faults.FailsNextSync = true;
                return (Action)machine.HealDisks + machine.Start;
            case FaultKind.Quit when !node.IsStopping:
                var stopped = node.StopAsync(leaves: fault.Other % 2 == 0);
                node.Watch(stopped);
                return () => _ = StartAfterAsync(stopped, machine);
            case FaultKind.LostDisk when MayLoseOne:
                node.Process.Crash();
                machine.MemberDisk.Replace();
                if (fault.Other % 2 == 0)
                    machine.RecordDisk.Replace();
                return machine.Start;
            case FaultKind.Crash:
                node.Process.Crash();
                return machine.Start;
            default:
                return null;
        }
    }

    private static async Task StartAfterAsync(Task stopped, NodeMachine machine)
    {
        await stopped;
        machine.Start();
    }

    private (string, Action) Cut(string text, Func<string, string, bool> where) => (text, run.Network.Cut(where).Dispose);
}
