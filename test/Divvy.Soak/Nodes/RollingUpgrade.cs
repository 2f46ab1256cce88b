namespace Divvy.Soak.Nodes;

/// <summary>Restarts nodes with the current build, or with the previous one.</summary>
internal sealed class RollingUpgrade(Fleet fleet, string previous, string current, Journal journal)
{
    /// <summary>Stops the round's node gracefully after a delay, and starts it with the other build.</summary>
    public async Task StepAsync(UpgradePhase phase, TimeSpan delay)
    {
        if (phase.HasOnlyCurrentBuild)
            return;
        await Task.Delay(delay);
        var node = fleet.Nodes[phase.Node];
        var action = phase.IsUpgrade ? "upgrade" : "rollback";
        journal.Note($"{action} {node.Ports.Name}");
        node.Executable = phase.IsUpgrade ? current : previous;
        await node.RestartAsync(TimeSpan.Zero, kills: false);
        journal.Count($"{action} of a node");
    }
}
