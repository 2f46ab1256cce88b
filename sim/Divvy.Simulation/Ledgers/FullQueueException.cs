namespace Divvy.Simulation.Ledgers;

/// <summary>Tells the caller of a method that the workload's short queue has rejected a call that the method made.</summary>
internal sealed class FullQueueException(Exception rejection) : Exception(rejection.Message, rejection);
