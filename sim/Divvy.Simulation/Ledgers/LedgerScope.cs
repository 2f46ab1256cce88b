namespace Divvy.Simulation.Ledgers;

/// <summary>A scoped service, which counts the turns that have used it.</summary>
internal sealed class LedgerScope
{
    public int Turns { get; set; }
}
