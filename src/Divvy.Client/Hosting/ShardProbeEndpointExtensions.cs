using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace Divvy.Client.Hosting;

/// <summary>Extension methods that map the probes of an instance.</summary>
public static class ShardProbeEndpointExtensions
{
    private const string CheckName = "shards-ready";

    /// <summary>Maps <c>/health</c> for a liveness probe, and <c>/ready</c> for a readiness probe. The first responds
    /// with 200 while the process runs. The second responds with 503 while the instance is unregistered or draining, or
    /// while a health check of your own fails. Neither needs a login.</summary>
    /// <returns>The group of both endpoints.</returns>
    /// <exception cref="InvalidOperationException">The application hosts no shards.</exception>
    public static IEndpointConventionBuilder MapShardProbes(this IEndpointRouteBuilder endpoints)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        var services = endpoints.ServiceProvider;
        if (services.GetService<HostedNamespaces>() is not { Names.Count: > 0 })
            throw new InvalidOperationException("MapShardProbes needs AddShardNode or AddShardHost.");
        var checks = services.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations;
        if (checks.All(check => check.Name != CheckName))
            checks.Add(ShardHostHealthCheck.Describe(CheckName, HealthStatus.Unhealthy, tags: null));
        var probes = endpoints.MapGroup("").AllowAnonymous().WithMetadata(ProbeRoutePolicy.Mark);
        probes.MapHealthChecks("/health", new() { Predicate = _ => false });
        probes.MapHealthChecks("/ready");
        return probes;
    }
}
