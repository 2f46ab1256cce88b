using Divvy.Rpc.Client;
using Divvy.TestKit;

namespace Divvy.Store.Tests.Conformance;

/// <summary>An embedded store with a data folder, behind a port.</summary>
public sealed class DurableServer : ServerFixture, IStoreServer
{
    public const string Collection = "durable store";

    public IReadOnlyList<StoreHost> Members { get; private set; } = [];

    public override async Task InitializeAsync()
    {
        var folder = Own(new TempDirectory());
        Members = [Own(await StoreHost.StartAsync(StoreHost.LikeEtcd with { DataDirectory = folder.Path }))];
        Channel = new HttpChannel(Members[0].Address);
    }
}
