using System.Diagnostics.CodeAnalysis;
using Divvy.Client.Connections;
using Divvy.Client.Registration;
using Divvy.Client.Servers;
using Divvy.Configuration;
using Divvy.Rpc.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Divvy.Client.Hosting;

/// <summary>Extension methods that register shard hosts.</summary>
public static class ShardHostServiceCollectionExtensions
{
    /// <summary>Makes the application an instance of a sharded service. The handler is a singleton. Call it again to
    /// add another handler to the namespace, or to host another namespace. The <see cref="ShardHost"/> is a keyed
    /// service under the namespace's name, and needs no key if there is only one.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="space">The namespace: the sharded service's name on the servers.</param>
    /// <param name="configure">Overrides the <c>Divvy</c> configuration section for this namespace.
    /// <see cref="ShardHostOptions.Servers"/> must be set in one of them. Options are validated at startup.</param>
    /// <exception cref="InvalidOperationException">The class already handles another namespace.</exception>
    public static IServiceCollection AddShardHost<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>(
        this IServiceCollection services, string space, Action<ShardHostOptions>? configure = null)
        where THandler : class, IShardHandler
    {
        ArgumentNullException.ThrowIfNull(services);
        var handlers = services.Where(service => service.ServiceType == typeof(HandlerRegistration))
            .Select(service => (HandlerRegistration)service.ImplementationInstance!).ToList();
        if (handlers.Find(one => one.Type == typeof(THandler) && one.Namespace != space) is { } other)
        {
            throw new InvalidOperationException(
                $"{typeof(THandler).Name} already handles namespace '{other.Namespace}'. Shards of different"
                    + $" namespaces have the same ids, so '{space}' needs a class of its own; it may derive from it");
        }
        services.AddNamespace(space);
        if (configure is not null)
            services.Configure(space, configure);
        services.TryAddSingleton<THandler>();
        if (space == HostedNamespaces.Of(services).Names[0])
            services.TryAddSingleton<IShardHandler>(provider => provider.GetRequiredService<THandler>());
        return services.AddSingleton(new HandlerRegistration(space, typeof(THandler)));
    }

    /// <summary>Adds a host without a handler, unless the namespace has a host.</summary>
    internal static IServiceCollection AddNamespace(this IServiceCollection services, string space)
    {
        var namespaces = HostedNamespaces.Of(services);
        if (!namespaces.Add(space))
            return services;
        if (namespaces.Names.Count == 1)
            AddSharedServices(services);
        services.AddOptions<ShardHostOptions>(space).Configure(options => options.Namespace = space);
        services.AddKeyedSingleton(space, (provider, _) =>
        {
            var options = namespaces.OptionsOf<ShardHostOptions>(provider, space);
            return new ShardHost(
                options,
                HandlerOf(provider, space, isFirst: space == namespaces.Names[0]),
                ServersOf(provider, options),
                BootTimeProvider.Instance,
                provider.GetRequiredService<ILogger<ShardHost>>().Escaped())
            {
                Proxies = ProxyLog.For<ShardHost>(provider),
            };
        });
        namespaces.AddDefault<ShardHost>(services, space);
        return services;
    }

    private static void AddSharedServices(IServiceCollection services)
    {
        services.AddOptions<ShardHostOptions>().BindRoot().ValidateOnStart();
        services.AddTransient<IOptionsFactory<ShardHostOptions>, NamespaceOptionsFactory<ShardHostOptions>>();
        services.AddSingleton<IValidateOptions<ShardHostOptions>, ShardHostOptionsValidator>();
        // For MapShardProbes, which is called when no service can be added.
        services.AddHealthChecks();
        services.TryAddSingleton<ServerChannelCache>();
        services.TryAddSingleton<ProxyNotices>();
        var namespaces = HostedNamespaces.Of(services);
        services.AddShardEndpoints(
            (provider, space) => new HostRouting(provider, namespaces.OptionsOf<ShardHostOptions>(provider, space)));
        if (DesignTime.IsActive)
            services.PostConfigure<ShardHostOptions>(Disconnect);
        else
            services.AddHostedService<ShardHostService>();
    }

    private static void Disconnect(ShardHostOptions options)
    {
        options.Servers = [DesignTime.Server];
        options.Credentials = new();
    }

    private static ServerChannels ServersOf(IServiceProvider provider, ShardHostOptions options)
    {
        var servers = provider.GetRequiredService<ServerChannelCache>().Get(options.Servers, options.Credentials);
        return servers[0] is HttpChannel && TestEnvironment.IsIsolated(provider)
            ? throw new InvalidOperationException(
                $"This test would take shards of namespace {options.Namespace} from the cluster at"
                    + $" {options.Servers[0]}. Start the application with TestCluster.StartAsync<Program>() from the"
                    + $" package Divvy.Testing, or set Divvy:{TestEnvironment.OptOutKey} to true if that cluster is"
                    + " the test's own.")
            : servers;
    }

    private static IShardHandler HandlerOf(IServiceProvider provider, string space, bool isFirst)
    {
        try
        {
            var types = provider.GetServices<HandlerRegistration>().Where(one => one.Namespace == space)
                .Select(one => one.Type).Distinct();
            // An application may replace its first handler by registering IShardHandler.
            if (isFirst && provider.GetService<IShardHandler>() is not null)
                types = types.Skip(1).Prepend(typeof(IShardHandler));
            var all = new CompositeHandler([.. types.Select(provider.GetRequiredService).Cast<IShardHandler>()]);
            return provider.GetKeyedService<HandlerDecorator>(space)?.Invoke(all) ?? all;
        }
        catch (Exception failure) when (failure is not OptionsValidationException)
        {
            // Whatever the application's constructor throws: the trace alone is all container and names no handler.
            throw new InvalidOperationException(
                $"The shard handler of namespace {space} could not be created, so the application"
                    + $" does not start. Its constructor, or a dependency, failed: {failure.SafeMessage()}",
                failure);
        }
    }
}
