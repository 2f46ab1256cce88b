using Divvy.Rpc.Client;

namespace Divvy.Store.Tests.Conformance;

/// <summary>Three embedded members with data folders, behind three ports that the calls are spread over.</summary>
public sealed class ClusterServer : ServerFixture, IStoreServer
{
    public const string Collection = "three members";

    public IReadOnlyList<StoreHost> Members { get; private set; } = [];

    public override async Task InitializeAsync()
    {
        Members = Own(await ServedCluster.StartAsync()).Members;
        Channel = new SpreadChannel([.. Members.Select(member => new HttpChannel(member.Address))]);
    }
}
