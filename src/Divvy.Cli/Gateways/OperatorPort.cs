using Divvy.Access;
using Divvy.Access.Audit;
using Divvy.Access.Roles;
using Divvy.Client.Routing;
using Divvy.Gateway;
using Divvy.Gateway.Admin;
using Divvy.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OpenTelemetry.Metrics;

namespace Divvy.Cli.Gateways;

/// <summary>What a gateway shows to operators, on a port where callers do not come.</summary>
internal static class OperatorPort
{
    /// <param name="builder">The application to be.</param>
    /// <param name="gateway">The services of the gateway's own application.</param>
    /// <param name="access">Who is let in.</param>
    public static WebApplication Build(WebApplicationBuilder builder, IServiceProvider gateway, AccessOptions access)
    {
        builder.Services.AddOpenTelemetry().WithMetrics(static metrics => metrics
            .AddMeter("Divvy.*", "System.Runtime")
            .AddPrometheusExporter(static options => options.ScrapeResponseCacheDurationMilliseconds = 0));
        var app = builder.Build();
        var router = gateway.GetRequiredService<ShardRouter>();
        var loggers = gateway.GetRequiredService<ILoggerFactory>();
        var logger = loggers.CreateLogger<AuditLog>().Escaped();
        var audit = new AuditLog("gateway", store: null, TimeProvider.System, logger);
        var door = new AccessDoor(ServerAccess.Load(access, loggers), audit)
        {
            Namespace = router.Namespace,
            RuleOfPath = static (path, _) => path is "/health" or "/ready" or "/metrics" ? AccessRule.Anybody : null,
        };
        app.Use(door.InvokeAsync);
        var api = app.MapGroup("");
        api.MapShardGatewayAdmin(gateway.GetRequiredService<ShardGateway>());
        ((IEndpointConventionBuilder)api).Finally(static endpoint => endpoint.Metadata.Add(
            endpoint.Metadata.OfType<IHttpMethodMetadata>().Single().HttpMethods is ["GET"]
                ? AccessRule.View
                : new AccessRule(AccessRole.Operate, endpoint.DisplayName)));
        app.MapPrometheusScrapingEndpoint();
        app.MapGet("/health", () => "ok");
        app.MapGet("/ready", () => ExplainUnready(router) is { } cause
            ? Results.Text(cause, statusCode: StatusCodes.Status503ServiceUnavailable)
            : Results.Text("ok"));
        return app;
    }

    private static string? ExplainUnready(ShardRouter router) =>
        router.StoreLoss ?? (router.Table.Count == 0 ? "no routing table yet" : null);
}
