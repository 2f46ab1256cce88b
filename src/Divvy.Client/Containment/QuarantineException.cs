using Divvy.Rpc.Sharding;

namespace Divvy.Client.Containment;

/// <summary>Work was not run, because it has ended several processes.</summary>
/// <param name="work">The work.</param>
/// <param name="left">When its quarantine ends; null: only an operator ends it.</param>
internal sealed class QuarantineException(WorkName work, TimeSpan? left) : Exception(
    $"Several processes have crashed in {work.Text}, so it is quarantined"
    + (left is { } span ? $" for {Math.Ceiling(span.TotalMinutes):0} min" : "")
    + ". Fix the cause, and run 'divvy quarantine release'.")
{
    public TimeSpan? Left => left;
}
