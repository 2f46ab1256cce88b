using Divvy.Access;
using Divvy.Client.Routing;
using Divvy.Configuration;
using Divvy.Server;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Node;

/// <summary>Reads a node's options from the configuration.</summary>
internal static class NodeSection
{
    private static readonly SettingsSection section = new(
        "Divvy:Node",
        new SettingsBinder().Object<ShardNodeOptions>().Object<AccessOptions>().Object<ServerTlsOptions>(),
        typeof(ShardNodeOptions))
    {
        OtherKeys = [nameof(ShardNodeOptions.Peers)],
    };

    public static void AddTo(IServiceCollection services)
    {
        section.AddTo(services);
        services.AddOptions<ShardNodeOptions>().Configure<IConfiguration>(Bind);
        services.AddSingleton(new IgnoredSetting("Divvy:Servers", "a node is its own server. Set Divvy:Node:Peers.")
        {
            // A router for a namespace of another cluster does use it.
            Applies = () => !services.Any(service => service.ServiceType == typeof(ShardRouter)),
        });
        services.AddSingleton(new IgnoredSetting("Divvy:InstanceId", "on a node, set Divvy:Node:Name."));
    }

    /// <exception cref="ShardServerException">A value is invalid, or a key is unknown. A warning is not enough here: a
    /// node that ignored a misspelled Peers or Secret would form a cluster of its own, or an open one.</exception>
    public static void Bind(ShardNodeOptions options, IConfiguration configuration)
    {
        var errors = section.Read(configuration, options);
        errors.AddRange(section.FindIgnored(configuration).Select(key => $"{key.Path}: {key.Reason}"));
        if (errors.Count > 0)
            throw new ShardServerException(ServerProblem.Setting, string.Join(' ', errors));
        if (string.IsNullOrWhiteSpace(options.Zone))
            options.Zone = configuration[$"{SettingsSection.Root}:{nameof(options.Zone)}"];
        // A selector of Kubernetes has commas of its own, so one text is not split.
        if (configuration.GetSection($"{section.Path}:{nameof(options.Peers)}") is var peers && peers.Exists())
        {
            options.Peers = string.IsNullOrEmpty(peers.Value)
                ? string.Join(',', peers.GetChildren().Select(peer => peer.Value))
                : peers.Value;
        }
    }
}
