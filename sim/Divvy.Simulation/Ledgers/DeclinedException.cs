namespace Divvy.Simulation.Ledgers;

/// <summary>A declared exception, which is never retried.</summary>
internal sealed class DeclinedException(int operation) : Exception($"Operation {operation} is declined.")
{
    public int Operation { get; } = operation;
}
