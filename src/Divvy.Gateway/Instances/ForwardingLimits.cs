namespace Divvy.Gateway.Instances;

/// <summary>How much goes to instances, and for how long.</summary>
/// <param name="Deadline">How long a request may take to reach an owner.</param>
/// <param name="ResponseTimeout">How long an owner may be silent before its response begins.</param>
/// <param name="MaxConnections">The size of the direct path's pool of connections to one instance.</param>
/// <param name="MaxHeaderBytes">The maximum size of a response's headers.</param>
internal sealed record ForwardingLimits(
    TimeSpan Deadline, TimeSpan ResponseTimeout, int MaxConnections, int MaxHeaderBytes);
