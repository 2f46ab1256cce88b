namespace Divvy.Gateway.Instances;

/// <summary>How much goes to instances, and for how long.</summary>
/// <param name="Deadline">How long a request may take until its answer begins.</param>
/// <param name="MaxConnections">Connections to one instance, on each way there.</param>
internal sealed record ForwardingLimits(TimeSpan Deadline, int MaxConnections);
