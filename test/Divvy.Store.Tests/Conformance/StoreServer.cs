using Divvy.Rpc.Client;

namespace Divvy.Store.Tests.Conformance;

/// <summary>An embedded store behind a port, as other processes see it.</summary>
public sealed class StoreServer : ServerFixture
{
    public const string Collection = "embedded store";

    public override async Task InitializeAsync()
    {
        var host = Own(await StoreHost.StartAsync(StoreHost.LikeEtcd));
        Channel = new HttpChannel(host.Address);
    }
}
