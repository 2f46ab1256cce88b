using Divvy.Access;
using Divvy.Configuration;
using Divvy.Coordination.Layout;
using Divvy.Rpc.Client;
using Divvy.Server.Addresses;
using Divvy.Store.Peers;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Server;

/// <summary>Extension methods that run a Divvy server in any .NET host.</summary>
public static class ShardServerServiceCollectionExtensions
{
    /// <summary>The configuration section that holds the server options.</summary>
    public const string Section = "Divvy:Server";

    private static readonly SettingsSection settings = new(
        Section,
        new SettingsBinder().Object<ShardServerOptions>().Object<ServerStoreOptions>().Object<ConnectionOptions>()
            .Object<ServerCredentials>().Object<ServerTlsOptions>().Object<PeerTlsOptions>().Object<AccessOptions>()
            .Object<NamespaceConfig>()
            .Value(Parse<ListenAddress>).List(Parse<ListenAddress>).List(Parse<PeerUrl>)
            .Value(Parse<PeerList>).Value(Parse<ServerList>).Value(Parse<TokenChoice>),
        typeof(ShardServerOptions));

    /// <summary>Adds a server that starts and stops with the host. Values set in <paramref name="configure"/> override
    /// the configuration.</summary>
    public static IServiceCollection AddDivvyServer(
        this IServiceCollection services, Action<ShardServerOptions>? configure = null)
    {
        var options = settings.Bind(services.AddOptions<ShardServerOptions>());
        if (configure is not null)
            options.Configure(configure);
        return DesignTime.IsActive ? services : services.AddHostedService<ShardServerService>();
    }

    private static T Parse<T>(string text)
        where T : IReadable<T> =>
        T.TryParse(text, out var value, out var error) ? value! : throw new FormatException(error);
}
