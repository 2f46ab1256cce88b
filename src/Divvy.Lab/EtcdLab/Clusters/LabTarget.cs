using Divvy.Lab.Benchmarking.Sessions;

namespace Divvy.Lab.EtcdLab.Clusters;

/// <summary>A running cluster, the lab's own or anybody's, and the handles it has for faults.</summary>
/// <param name="Access">Its members, one endpoint each, and how to connect.</param>
/// <param name="Failpoints">For each endpoint where gofail's protocol is spoken; or none.</param>
/// <param name="Bridges">The control ports of the bridges between the members; or none.</param>
internal sealed record LabTarget(BenchSettings Access, IReadOnlyList<Uri> Failpoints, IReadOnlyList<Uri> Bridges)
{
    /// <summary>The files behind the TLS settings of <see cref="Access"/>, for Prometheus.</summary>
    public (string? Authorities, string? Certificate, string? Key) TlsFiles { get; init; }

    /// <summary>What the endpoints are called in pictures.</summary>
    public IReadOnlyList<string> Names { get; init; } = [.. Access.Endpoints.Select(endpoint => endpoint.Authority)];

    /// <summary>The failpoints are <see cref="StraceFailpoints"/>.</summary>
    public bool UsesStrace { get; init; }

    /// <summary>Makes a connection to each member, in their order.</summary>
    public Task<BenchSession> ConnectAsync(CancellationToken cancellationToken) =>
        BenchSession.OpenAsync(Access with { Connections = Access.Endpoints.Count }, cancellationToken);
}
