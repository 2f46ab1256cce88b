using System.Net;

namespace Divvy.Lab.Bridging;

/// <summary>A bridge as it begins.</summary>
/// <param name="Listen">Where clients connect.</param>
/// <param name="Forward">The server; a name is looked up for each connection.</param>
internal sealed record BridgeSettings(IPEndPoint Listen, DnsEndPoint Forward)
{
    public FaultPlan Faults { get; init; } = new();

    /// <summary>From the clients to the server.</summary>
    public LinkShape Tx { get; init; } = new();

    /// <summary>From the server to the clients.</summary>
    public LinkShape Rx { get; init; } = new();

    /// <summary>The same seed gives the n-th connection the same fault.</summary>
    public int Seed { get; init; }

    /// <summary>More are closed at once: each takes two to four threads.</summary>
    public int MostConnections { get; init; } = 2048;
}
