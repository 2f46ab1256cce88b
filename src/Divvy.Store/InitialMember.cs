using Divvy.Store.Node;

namespace Divvy.Store;

/// <summary>A member of a cluster that is about to be made.</summary>
/// <param name="Name">Its name.</param>
/// <param name="PeerUrls">Where the others reach it.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InitialMember(string Name, IReadOnlyList<string> PeerUrls)
{
    /// <summary>Its id in the new cluster.</summary>
    internal ulong IdIn(string clusterToken) => StoreIdentity.MemberIdOf(PeerUrls, clusterToken);
}
