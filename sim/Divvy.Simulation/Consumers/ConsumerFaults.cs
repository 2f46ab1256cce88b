using Divvy.Simulation.Faults;

namespace Divvy.Simulation.Consumers;

/// <summary>Crashes and pauses workers, and disturbs their way to the lease store.</summary>
internal sealed class ConsumerFaults(IReadOnlyList<ConsumerApplication> applications, SimLeaseStores leases) : IFaultTarget
{
    private readonly SortedDictionary<int, Action> lasting = [];

    public (string Text, Action Heal)? Strike(Fault fault)
    {
        if (Hit(fault) is not { } struck)
            return null;
        lasting.Add(fault.Number, struck.Heal);
        return (struck.Text, () => Heal(fault.Number));
    }

    public void HealAll()
    {
        foreach (var number in lasting.Keys.ToArray())
            Heal(number);
    }

    private void Heal(int number)
    {
        if (lasting.Remove(number, out var heal))
            heal();
    }

    /// <summary>The last application is spared, so that no fault can excuse its quarantines.</summary>
    private (string Text, Action Heal)? Hit(Fault fault)
    {
        var index = fault.Other % (applications.Count - 1);
        var application = applications[index];
        if (application.Staying is not [_, ..] staying)
            return null;
        var node = staying[fault.Target % staying.Count];
        application.WasStruck = true;
        switch (fault.Kind)
        {
            case FaultKind.Crash:
                node.Process.Crash();
                return (node.Name, () => application.Start(node.Id));
            case FaultKind.Pause when !node.Process.IsPaused:
                node.WasPaused = true;
                node.Process.Pause();
                return (node.Name, node.Process.Resume);
            case FaultKind.BadNetwork when leases.Network is null:
                leases.Tables[index].Loss = 0.3;
                return ($"the table of {application.Name} loses calls", () => leases.Tables[index].Loss = 0);
            case FaultKind.Throttle when leases.Network is null:
                leases.Tables[index].Throttling = 0.9;
                return ($"the table of {application.Name} throttles", () => leases.Tables[index].Throttling = 0);
            default:
                return null;
        }
    }
}
