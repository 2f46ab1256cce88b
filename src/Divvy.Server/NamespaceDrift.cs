using Divvy.Client.Etcd;
using Divvy.Configuration;
using Divvy.Coordination;
using Divvy.Coordination.Admin;
using Divvy.Coordination.Layout;
using Divvy.Core.Keys;
using Microsoft.Extensions.Logging;

namespace Divvy.Server;

/// <summary>Applies a raised number of shards to an existing namespace, and warns of other settings that differ from
/// it, because they only apply when a namespace is created.</summary>
internal static partial class NamespaceDrift
{
    private const int MaxAttempts = 3;

    private static readonly NamespaceConfig defaults = new();

    /// <summary>Creates the namespace, or logs the settings that it does not have. A setting at its default may never
    /// have been set, so it is only logged if it is among the <paramref name="explicitSettings"/>.</summary>
    public static async Task EnsureAsync(
        CoordinationServer server,
        string name,
        NamespaceConfig wanted,
        string[] explicitSettings,
        ILogger logger,
        CancellationToken cancellationToken)
    {
        await server.EnsureNamespaceAsync(name, wanted with { ShardsSetting = wanted.Shards }, cancellationToken);
        await ApplyShardsAsync(server, name, wanted.Shards, logger, cancellationToken);
        if (server.Mirror.Current.Find(name)?.Config is not { } stored)
            return;
        stored = stored with { Shards = stored.TargetShards };
        foreach (var property in typeof(NamespaceConfig).GetProperties())
        {
            var (value, actual) = (property.GetValue(wanted), property.GetValue(stored));
            if (value is not (ValueType or string) || value.Equals(actual)
                || (value.Equals(property.GetValue(defaults)) && !explicitSettings.Contains(property.Name)))
                continue;
            var remedy = property.Name switch
            {
                nameof(stored.Shards) => ShardsSetting.RemedyFor(name, stored, wanted.Shards),
                nameof(stored.Layout) or nameof(stored.Mode) =>
                    "It cannot change: use a new namespace or, in development, delete the data directory.",
                _ => $"Change it with 'divvy ns change {name}'.",
            };
            var setting = value is NamespaceLayout ? $"Layout={value} (SplitHotShards)" : $"{property.Name}={value}";
            SettingsReporter.LogIgnored(
                logger, LogLevel.Warning, setting,
                $"namespace {name} already exists with {actual ?? "the default"}. {remedy}");
        }
    }

    /// <summary>A store that rejects the write, for example a full one, must not keep the process from starting. The
    /// setting is then reported as ignored, and the next start tries again.</summary>
    private static async Task ApplyShardsAsync(
        CoordinationServer server, string name, int shards, ILogger logger, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            if (server.Mirror.Current.Find(name)?.Config is not { } stored
                || ShardsSetting.Apply(stored, shards) == stored)
                return;
            try
            {
                var view = await new NamespaceAdmin(server.AdminServices).UpdateAsync(
                    name, config => ShardsSetting.Apply(config, shards), cancellationToken);
                if (view.GrowsTo is { } target)
                    LogGrowth(logger, name, target);
                return;
            }
            catch (Exception failure) when (failure is EtcdException or AdminException)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), server.AdminServices.Time, cancellationToken);
            }
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Namespace {Namespace} grows to {Shards} shards")]
    private static partial void LogGrowth(ILogger logger, string @namespace, int shards);
}
