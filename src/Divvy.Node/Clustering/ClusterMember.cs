namespace Divvy.Node.Clustering;

/// <summary>A node as the cluster's log knows it.</summary>
/// <param name="Id">Its id in the store.</param>
/// <param name="Name">Its name.</param>
/// <param name="Address">Its node port, <c>host:port</c>.</param>
/// <param name="IsVoter">False: a learner, which holds all data and owns shards, but has no vote.</param>
public sealed record ClusterMember(ulong Id, string Name, string Address, bool IsVoter);
