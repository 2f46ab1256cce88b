using Divvy.Client.Hosting;
using Divvy.Client.Peers;
using Divvy.Core.Identity;
using Divvy.Core.Routing;

namespace Divvy.Client.Requests;

/// <summary>Where a request is forwarded, and what its routing headers say there.</summary>
/// <param name="Address">The base address of the instance.</param>
/// <param name="Shard">The shard the request is for.</param>
/// <param name="Generation">The generation known here; 0: none.</param>
/// <param name="Revision">The record revision known here: an instance that knows less waits for it (R16).</param>
/// <param name="IsHandOff">The owner, or a former one, sends it to the next: that happens once. Otherwise it is sent as
/// a router would, and whoever gets it may still hand it off.</param>
internal sealed record ForwardTarget(
    string Address, ShardId Shard, Generation Generation, Revision Revision, bool IsHandOff)
{
    /// <summary>The cluster of the routing table that named it; null: that of the host's session.</summary>
    public string? Cluster { get; init; }

    /// <summary>The credential that came with that table; null: that of the host's session.</summary>
    public PeerCredential? Credential { get; init; }

    /// <summary>As the host's own machine decided; null: the next owner takes no requests.</summary>
    /// <param name="admission">The decision.</param>
    /// <param name="known">What the request's sender knew: the next owner waits until it knows as much (R16).</param>
    public static ForwardTarget? NextOwner(ShardAdmission admission, Revision known) =>
        admission.OwnerAddress is { } address
            ? new ForwardTarget(
                address, admission.Shard, default, known > admission.Revision ? known : admission.Revision,
                IsHandOff: true)
            : null;

    /// <summary>As the routing table has it; null: the shard has no owner that can be reached.</summary>
    public static ForwardTarget? Owner(RouteEntry? entry) => entry is { Address: { } address }
        ? new ForwardTarget(address, entry.Shard, entry.Generation, entry.Revision, IsHandOff: false)
        : null;
}
