using Divvy.Client.Hosting;
using Divvy.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Divvy.Client.Storage;

/// <summary>The checked options of a namespace's store, and its engine. It is a service of its own, because a node
/// needs the database before the store has a server.</summary>
/// <param name="Options">The options.</param>
/// <param name="Engine">Null: the servers keep the values. The store disposes it.</param>
/// <param name="ClusterName">The name under which the cluster uses a database.</param>
internal sealed record StoreSetup(ShardStoreOptions Options, IStateEngine? Engine, string ClusterName)
{
    /// <exception cref="OptionsValidationException">The options are invalid.</exception>
    public static StoreSetup Create(IServiceProvider provider, string space)
    {
        var options = provider.GetRequiredService<HostedNamespaces>().OptionsOf<ShardStoreOptions>(provider, space);
        if (options.Errors().ToList() is { Count: > 0 } errors)
            throw new OptionsValidationException(nameof(ShardStoreOptions), typeof(ShardStoreOptions), errors);
        if (provider.GetService<ILogger<ShardStore>>()?.Escaped() is { } logger)
            SettingsReporter.Warn(logger, options.FindIgnored());
        options.ReadAgain = () => provider.GetRequiredService<IOptionsFactory<ShardStoreOptions>>().Create(space);
        var engine = DesignTime.IsActive ? null : CreateEngine(provider, options);
        var environment = provider.GetService<IHostEnvironment>();
        var name = string.IsNullOrWhiteSpace(options.ClusterName)
            ? $"{environment?.ApplicationName}/{environment?.EnvironmentName}"
            : options.ClusterName.Trim();
        return new(options, engine, name);
    }

    private static IStateEngine? CreateEngine(IServiceProvider provider, ShardStoreOptions options) =>
        options.Engine?.Invoke(provider)
        ?? (options.HasConnectionString ? IStateEngineFactory.Find().Create(provider, options) : null);
}
