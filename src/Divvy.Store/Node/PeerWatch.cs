using Divvy.Consensus.Raft;
using Divvy.Store.Metrics;
using Divvy.Store.Replication;
using Divvy.Store.Peers;
using Microsoft.Extensions.Logging;

namespace Divvy.Store.Node;

/// <summary>Hands what the transport notices to whom it concerns: a broken connection to Raft, which looks for another
/// leader if it was the leader's; times and counts to the metrics; an end of membership to the operator.</summary>
internal sealed class PeerWatch(StoreMetrics metrics, ILogger logger) : IPeerObserver
{
    /// <summary>The member, once it is there.</summary>
    public StoreNode? Node { get; set; }

    /// <summary>False: the member's host handles a removal, and no operator needs to.</summary>
    public bool LogsRemoval { get; init; } = true;

    /// <inheritdoc cref="MemberStart.IsNewlyRestored"/>
    public bool IsNewlyRestored { get; set; }

    /// <inheritdoc cref="MemberStart.CommittedAfterRestore"/>
    public long CommittedAfterRestore { get; set; }

    /// <summary>Null: it is not known yet. Until a restored member has replayed its log, it would look to
    /// <see cref="RestoredMember"/> as if it had never run.</summary>
    public ClusterInformation? Information() =>
        Node is { } node && node.State.AppliedIndex >= CommittedAfterRestore ? node.Information() : null;

    /// <summary>See <see cref="RestoredMember"/>. A member publishes its URLs only after it has caught up.</summary>
    public bool MayConnect(Hello hello, PeerTlsOptions? tls, CancellationToken cancellationToken)
    {
        if (!IsNewlyRestored || Node?.CaughtUp.IsCompleted == true)
            return true;
        try
        {
            return Node is not null && RestoredMember.TryCheck(hello, tls, cancellationToken);
        }
        catch (MemberRejectedException rejected)
        {
            // It may have caught up and published during the check.
            if (!Node!.CaughtUp.IsCompleted)
                Node.Fail(rejected);
            return false;
        }
    }

    public void RoundTrip(NodeId peer, TimeSpan time) => metrics.Peers.RoundTrip(peer.Value, time);

    public void Connected(NodeId peer)
    {
        metrics.Peers.SetActive(peer.Value, isActive: true);
        Node?.Version.Ask(peer);
    }

    public void Disconnected(NodeId peer, string reason)
    {
        metrics.Peers.SetActive(peer.Value, isActive: false);
        Node?.Disconnected(peer);
    }

    public void SnapshotReceived(NodeId peer, TimeSpan total, TimeSpan synchronising)
    {
        metrics.Snapshots.Received(total);
        metrics.Snapshots.ReceivedSynced(synchronising);
    }

    /// <summary>It stops, because the members that a recovery has removed can still have a quorum among themselves.
    /// </summary>
    public void RemovedFromCluster(NodeId says)
    {
        if (!LogsRemoval)
            return;
        logger.LogRemoved(says.ToString());
        Node?.Fail(new MemberRejectedException("this member was removed from its cluster") { IsRemoved = true });
    }

    public void Duplicated(string reason) => Node?.Fail(new MemberRejectedException(reason) { IsClone = true });
}
