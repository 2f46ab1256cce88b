using Divvy.Client.Routing;
using Divvy.Configuration;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Yarp.ReverseProxy.Forwarder;

namespace Divvy.Gateway;

/// <summary>Extension methods that register gateways.</summary>
public static class ShardGatewayServiceCollectionExtensions
{
    /// <summary>The configuration section that contains the gateway options.</summary>
    public const string Section = "Divvy:Gateway";

    private static readonly SettingsSection settings =
        new(Section, new SettingsBinder().Object<ShardGatewayOptions>(), typeof(ShardGatewayOptions));

    /// <summary>Registers a <see cref="ShardGateway"/> and its router. The gateway is a service keyed by the namespace
    /// name. The first gateway is also registered without a key.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="space">The namespace: the sharded service's name on the servers.</param>
    /// <param name="configure">Overrides values from configuration.</param>
    /// <param name="configureRouter">Sets the servers, if the <c>Divvy</c> section does not.</param>
    public static IServiceCollection AddShardGateway(
        this IServiceCollection services,
        string space,
        Action<ShardGatewayOptions>? configure = null,
        Action<ShardRouterOptions>? configureRouter = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddShardRouter(space, configureRouter);
        services.AddHttpForwarder();
        settings.Bind(services.AddOptions<ShardGatewayOptions>(space))
            .Configure(configure ?? (_ => { }))
            .ValidateOnStart();
        services.TryAddEnumerable(
            ServiceDescriptor.Singleton<IValidateOptions<ShardGatewayOptions>, ShardGatewayOptionsValidator>());
        services.AddOptions<KestrelServerOptions>().PostConfigure<IOptionsMonitor<ShardGatewayOptions>>(
            (kestrel, gateways) => HeaderLimits.Apply(gateways.Get(space), kestrel.Limits));
        services.AddKeyedSingleton(space, (provider, _) => new ShardGateway(
            provider.GetRequiredKeyedService<ShardRouter>(space),
            provider.GetRequiredService<IOptionsMonitor<ShardGatewayOptions>>().Get(space),
            provider.GetRequiredService<IHttpForwarder>(),
            logger: provider.GetService<ILogger<ShardGateway>>()?.Escaped()));
        services.TryAddSingleton(provider => provider.GetRequiredKeyedService<ShardGateway>(space));
        if (!DesignTime.IsActive)
        {
            services.AddSingleton<IHostedService>(
                provider => new GatewayReporter(provider.GetRequiredKeyedService<ShardGateway>(space)));
        }
        return services;
    }
}
