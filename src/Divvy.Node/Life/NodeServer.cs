using Divvy.Coordination;
using Divvy.Node.Clustering;
using Divvy.Store;

namespace Divvy.Node.Life;

/// <summary>The server in a node.</summary>
/// <param name="Store">Its member of the store.</param>
/// <param name="Coordination">Its sessions and controllers.</param>
/// <param name="CloseAsync">Ends both.</param>
internal sealed record NodeServer(EmbeddedStore Store, CoordinationServer Coordination, Func<ValueTask> CloseAsync)
{
    public IReadOnlyList<ClusterMember> Members =>
    [
        .. Store.Members.All.Where(member => member.PeerUrls.Count > 0).Select(member =>
            new ClusterMember(member.Id.Value, member.Name, NodeAddress.Of(member.PeerUrls[0]), !member.IsLearner)),
    ];
}
