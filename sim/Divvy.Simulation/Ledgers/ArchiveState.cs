namespace Divvy.Simulation.Ledgers;

internal sealed class ArchiveState
{
    /// <summary>The operation that has set each item.</summary>
    public Dictionary<int, int> Items { get; set; } = [];

    public int Timers { get; set; }
}
