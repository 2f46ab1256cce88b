namespace Divvy.Node.Clustering;

/// <summary>The answer to a greeting.</summary>
/// <param name="Card">Who answers.</param>
/// <param name="Members">The members that its store knows, or that of the member it uses.</param>
/// <param name="IsRemoved">The greeter's id was removed from the cluster.</param>
internal sealed record NodeAnswer(NodeCard Card, IReadOnlyList<ClusterMember> Members, bool IsRemoved);
