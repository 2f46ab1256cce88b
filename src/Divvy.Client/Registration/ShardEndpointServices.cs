using Divvy.Client.AspNetCore.Admission;
using Divvy.Client.AspNetCore.CacheLeases;
using Divvy.Client.AspNetCore.PeerRoutes;
using Divvy.Client.Hosting;
using Divvy.Client.Hosting.WarmUp;
using Divvy.Client.Tunnels.Serving;
using Divvy.Configuration;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Divvy.Client.Registration;

/// <summary>What <c>RequireShard</c> needs in the container.</summary>
internal static class ShardEndpointServices
{
    /// <summary>For one <see cref="ShardHost"/> that is in the container without a key.</summary>
    public static IServiceCollection AddShardEndpoints(
        this IServiceCollection services, Func<IServiceProvider, HostRouting> routing) =>
        services.AddShardEndpoints((provider, _) => routing(provider));

    /// <summary>Once, for all hosted namespaces.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="routing">Creates the table by which the requests of a namespace are forwarded.</param>
    public static IServiceCollection AddShardEndpoints(
        this IServiceCollection services, Func<IServiceProvider, string, HostRouting> routing)
    {
        services.AddKeyedSingleton(KeyedService.AnyKey, (provider, key) => routing(provider, (string)key!));
        services.AddKeyedSingleton(KeyedService.AnyKey, (provider, key) =>
            ActivatorUtilities.CreateInstance<ShardEndpointMiddleware>(
                provider,
                HostedNamespaces.HostOf(provider, (string)key!)!,
                provider.GetRequiredKeyedService<HostRouting>(key)));
        services.TryAddEnumerable(ServiceDescriptor.Singleton<MatcherPolicy, ShardEndpointPolicy>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<MatcherPolicy, ProbeRoutePolicy>());
        // Filters run in the order of their registration, and the host has added its own, such as AllowedHosts.
        if (!DesignTime.IsActive)
            services.Insert(0, ServiceDescriptor.Singleton<IStartupFilter, PeerStartupFilter>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IWarmUp, RequestWarmUp>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IWarmUp, MoveWarmUp>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IAuthorizationHandler, AuthorizationObserver>());
        ApplicationServer.AddTo(services);
        services.AddScoped<CurrentShard>();
        services.AddScoped(provider => provider.GetRequiredService<CurrentShard>().Shard);
        services.AddScoped(provider => provider.GetRequiredService<CurrentShard>().Context);
        return services;
    }
}
