using Divvy.Client.Hosting.Session;
using Divvy.Core.Identity;
using Divvy.Node.Clustering;
using Divvy.Node.Life;
using Divvy.Store.Peers;

namespace Divvy.Node.Network;

/// <summary>Renews the session of a node's host through the node's own member of the store. A memberless node asks the
/// members of its cluster in turn.</summary>
internal sealed class NodeRenewer(NodeLoop node, NodeSecurity security) : IBlockingRenewer
{
    private readonly PeerTls? tls = security.Members is { } files ? new(files) { IsBehindDoor = true } : null;
    private int turn;

    /// <summary>A member of its own can only ask the leader, and gives up by itself when that changes.</summary>
    public bool HasAlternatives => !node.Channel.IsLocal;

    public TimeSpan? Renew(SessionId session, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (node.Channel.IsLocal)
            return node.Server?.Store.RenewBlocking(session.Value, timeout);
        if (node.LinkedMembers is not [_, ..] members)
            return null;
        var member = new Uri(NodeAddress.UrlOf(members[turn % members.Count]));
        var ttl = GuestRenewal.Renew(member, tls, node.ClusterId, session.Value, timeout);
        if (ttl is null)
            turn = (turn + 1) % members.Count;
        return ttl;
    }

    public void Dispose()
    {
    }
}
