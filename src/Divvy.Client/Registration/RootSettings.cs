using Divvy.Client.Etcd;
using Divvy.Client.Hosting;
using Divvy.Client.Routing;
using Divvy.Configuration;
using Divvy.Rpc.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Divvy.Client.Registration;

/// <summary>The keys directly under <c>Divvy</c>, which hosts and routers share.</summary>
internal static class RootSettings
{
    private static readonly SettingsSection section = new(
        SettingsSection.Root,
        new SettingsBinder().Object<ShardHostOptions>().Object<ShardRouterOptions>().Object<ServerCredentials>()
            .List(text => EtcdEndpoints.Parse(text)[0]),
        typeof(ShardHostOptions),
        typeof(ShardRouterOptions))
    {
        // The address is completed when the server listens.
        OtherKeys = [nameof(ShardHostOptions.Address), TestEnvironment.OptOutKey],
    };

    public static OptionsBuilder<TOptions> BindRoot<TOptions>(this OptionsBuilder<TOptions> options)
        where TOptions : class
    {
        options.Services.AddSingleton(
            new IgnoredSetting("Divvy:Namespace", "pass the namespace to AddShardHost or AddShardRouter."));
        return section.Bind(options);
    }
}
