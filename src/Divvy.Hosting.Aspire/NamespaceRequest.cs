using System.Net;
using Aspire.Hosting;

namespace Divvy.Hosting.Aspire;

/// <summary>A namespace as the admin API takes it; what is null is left to the server.</summary>
internal sealed record NamespaceRequest(string Name, int? Shards, int? Standbys, long? SessionTtlMs)
{
    /// <summary>Creates it, unless one of its name is there.</summary>
    public async Task EnsureAsync(HttpClient admin, CancellationToken cancellationToken)
    {
        using var answer = await admin.PostAsJsonAsync("/api/v1/namespaces", this, cancellationToken);
        if (answer.IsSuccessStatusCode || answer.StatusCode == HttpStatusCode.Conflict)
            return;
        var reason = await answer.Content.ReadAsStringAsync(cancellationToken);
        throw new DistributedApplicationException($"The server rejected the namespace '{Name}': {reason}");
    }
}
