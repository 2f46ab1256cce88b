namespace Divvy.Node.Clustering;

/// <summary>A member of the cluster, as recorded in the cluster's log.</summary>
/// <param name="Id">The member ID in the store.</param>
/// <param name="Name">The node name.</param>
/// <param name="Address">The address of the node port, as <c>host:port</c>.</param>
/// <param name="IsVoter">False for a learner, which holds all data and owns shards but does not vote.</param>
public sealed record ClusterMember(ulong Id, string Name, string Address, bool IsVoter);
