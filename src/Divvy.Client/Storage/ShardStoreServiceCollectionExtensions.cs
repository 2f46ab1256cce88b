using Divvy.Client.Hosting;
using Divvy.Client.Servers;
using Divvy.Configuration;
using Divvy.Rpc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Divvy.Client.Storage;

/// <summary>Extension methods that register a <see cref="ShardStore"/>.</summary>
public static class ShardStoreServiceCollectionExtensions
{
    private static readonly SettingsSection section =
        new("Divvy:Store", new SettingsBinder().Object<ShardStoreOptions>(), typeof(ShardStoreOptions));

    /// <summary>Registers a store for a namespace, and hosts the namespace if the application does not already. The
    /// store is a service keyed by the namespace name, and needs no key if there is only one.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="space">The namespace.</param>
    /// <param name="configure">Overrides the <c>Divvy:Store</c> configuration section for this namespace.</param>
    public static IServiceCollection AddShardStore(
        this IServiceCollection services, string space, Action<ShardStoreOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddNamespace(space);
        if (!services.Any(service => service.ServiceType == typeof(OpenShards)))
        {
            section.Bind(services.AddOptions<ShardStoreOptions>().Configure<IServiceProvider>(
                (options, provider) => options.RejectForeignKeys |= TestEnvironment.IsTest(provider)));
            services.AddTransient<IOptionsFactory<ShardStoreOptions>, NamespaceOptionsFactory<ShardStoreOptions>>();
            StoreFailureFilter.AddTo(services);
        }
        if (!services.Any(service => service.ServiceType == typeof(OpenShards) && Equals(service.ServiceKey, space)))
            AddStore(services, space);
        return configure is null ? services : services.Configure(space, configure);
    }

    private static void AddStore(IServiceCollection services, string space)
    {
        services.AddKeyedSingleton(space, (provider, _) => StoreSetup.Create(provider, space));
        services.AddKeyedSingleton(space, (provider, _) => ShardsOf(provider, space));
        services.AddKeyedSingleton(space, (provider, _) =>
        {
            // The host needs the handler, which may need the store.
            ShardHost? host = null;
            return new ShardStore(
                provider.GetRequiredKeyedService<OpenShards>(space),
                () => (host ??= provider.GetRequiredKeyedService<ShardHost>(space)).HasSession);
        });
        services.AddOptions<ShardHostOptions>(space).Configure<IServiceProvider>((host, provider) =>
            host.Store = new HostStore(() => provider.GetRequiredKeyedService<OpenShards>(space), space));
        if (!DesignTime.IsActive)
            services.AddSingleton<IHostedService>(provider => new StoreService(provider, space));
        HostedNamespaces.Of(services).AddDefault<ShardStore>(services, space);
        OperatorEndpoint.AddTo(services, space);
        services.AddKeyedSingleton<HandlerDecorator>(space, (provider, _) => inner => new StoringHandler(
            inner,
            provider.GetRequiredKeyedService<OpenShards>(space),
            () => provider.GetRequiredKeyedService<ShardHost>(space).IsListed));
    }

    private static OpenShards ShardsOf(IServiceProvider provider, string space)
    {
        var (options, engine, _) = provider.GetRequiredKeyedService<StoreSetup>(space);
        var host = provider.GetRequiredService<HostedNamespaces>().OptionsOf<ShardHostOptions>(provider, space);
        var servers = provider.GetRequiredService<ServerChannelCache>().Get(host.Servers, host.Credentials);
        var clock = TestEnvironment.IsTest(provider) && provider.GetService<TimeProvider>() is { } test
            ? new ExpiryClock(test)
            : TimeProvider.System;
        var logger = provider.GetService<ILogger<ShardStore>>()?.Escaped();
        var shards = new OpenShards(servers, options, clock, logger, engine);
        shards.Client.Interceptor = provider.GetService<ICommitInterceptor>();
        var empty = provider.GetRequiredService<SettingsReporter>().Empty;
        shards.Monitor.EmptySettings =
            options.FindEmptyConnection() is { } connection ? [.. empty, $"Divvy:{connection}"] : empty;
        var isDevelopment = provider.GetService<IHostEnvironment>()?.IsDevelopment() == true;
        var owner = new Lazy<ShardHost>(() => provider.GetRequiredKeyedService<ShardHost>(space));
        shards.Monitor.FindOmissions = () => OmissionsOf(owner.Value, isDevelopment);
        shards.Shapes.Declare(() => ValuePlaces.Of(provider, space));
        return shards;
    }

    private static IEnumerable<string> OmissionsOf(ShardHost host, bool isDevelopment)
    {
        string?[] own =
        [
            isDevelopment ? Omissions.Development : null,
            host.Options.AcceptOlderPeers ? Omissions.OlderPeers : null,
            host.Probes.Omission,
        ];
        return own.OfType<string>().Concat(host.Options.Node?.Omissions ?? []);
    }
}
