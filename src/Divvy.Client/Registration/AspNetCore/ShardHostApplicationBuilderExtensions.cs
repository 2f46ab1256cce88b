using Divvy.Client.AspNetCore.Admission;
using Divvy.Client.AspNetCore.PeerRoutes;
using Divvy.Client.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Client.AspNetCore;

/// <summary>Extension methods that add the shard host middleware.</summary>
public static class ShardHostApplicationBuilderExtensions
{
    /// <summary>Admits requests for shards that this instance owns, and receives state transfers. Requests without a
    /// shard or key pass through. Call it before compression and anything that handles shard requests.</summary>
    /// <param name="app">The application.</param>
    /// <param name="configure">Configures how the key of a request is found.</param>
    public static IApplicationBuilder UseShardHost(
        this IApplicationBuilder app, Action<ShardMiddlewareOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(app);
        RejectSeveralNamespaces(app);
        return app.UseShardHost(app.ApplicationServices.GetRequiredService<ShardHost>(), configure);
    }

    /// <summary>Adds the shard host middleware for a host that is not in the service container.</summary>
    public static IApplicationBuilder UseShardHost(
        this IApplicationBuilder app, ShardHost host, Action<ShardMiddlewareOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(app);
        ArgumentNullException.ThrowIfNull(host);
        RejectSeveralNamespaces(app);
        var options = new ShardMiddlewareOptions();
        configure?.Invoke(options);
        var loggers = app.ApplicationServices.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance;
        var warnings = new EndpointWarnings(loggers.CreateLogger<ShardHost>().Escaped());
        var endpoints = PeerMiddleware.EndpointsOf(app.ApplicationServices, host);
        // Again here, for a host that is not in the container and for addresses with a path base.
        return app
            .Use(next => new PeerMiddleware(next, host, endpoints).InvokeAsync)
            .Use(next => new ShardHostMiddleware(next, host, options, warnings).InvokeAsync);
    }

    private static void RejectSeveralNamespaces(IApplicationBuilder app)
    {
        if (app.ApplicationServices.GetService<HostedNamespaces>() is { Names.Count: > 1 })
        {
            throw new InvalidOperationException(
                "UseShardHost serves one namespace, but the application hosts several: use RequireShard on each"
                    + " endpoint");
        }
    }
}
