using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Divvy.Client.Hosting;

/// <summary>Extension methods that add the shard host health check.</summary>
public static class ShardHostHealthChecksBuilderExtensions
{
    /// <summary>Adds a check of the application's shard hosts: healthy when all are registered and serve all their
    /// shards.</summary>
    /// <param name="builder">The health checks.</param>
    /// <param name="name">The name of the check.</param>
    /// <param name="failureStatus">The status of an instance that is unregistered or draining. Default: degraded, for
    /// which health endpoints return 200; use unhealthy for a readiness probe. An instance that is still loading shards
    /// is always degraded.</param>
    /// <param name="tags">Tags for filtering health checks. Default: <c>ready</c>.</param>
    public static IHealthChecksBuilder AddShardHost(
        this IHealthChecksBuilder builder,
        string name = "shards",
        HealthStatus failureStatus = HealthStatus.Degraded,
        IEnumerable<string>? tags = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Add(ShardHostHealthCheck.Describe(name, failureStatus, tags));
    }
}
