namespace Divvy.Soak.Nodes;

/// <summary>Takes the nodes one by one from the previous build to the current one, then back, and so on.</summary>
internal sealed class RollingUpgrade(Fleet fleet, string previous, string current, Journal journal)
{
    private int steps;

    /// <summary>Whether the next step brings the previous build back to a cluster that has none.</summary>
    public bool BeginsRollback => steps % (2 * Fleet.Size) == Fleet.Size;

    /// <summary>Stops the next node gracefully after a delay, and starts it with the other build.</summary>
    public async Task StepAsync(TimeSpan delay)
    {
        await Task.Delay(delay);
        var node = fleet.Nodes[steps % Fleet.Size];
        var isUpgrade = steps / Fleet.Size % 2 == 0;
        var action = isUpgrade ? "upgrade" : "rollback";
        steps++;
        journal.Note($"{action} {node.Ports.Name}");
        node.Executable = isUpgrade ? current : previous;
        await node.RestartAsync(TimeSpan.Zero, kills: false);
        journal.Count($"{action} of a node");
    }
}
