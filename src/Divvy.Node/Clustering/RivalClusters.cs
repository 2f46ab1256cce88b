namespace Divvy.Node.Clustering;

/// <summary>Recognizes that the nodes of one service have formed two clusters. Pure.</summary>
/// <remarks>Neither cluster can know which has the right data, so both report it. That needs evidence from both sides:
/// each serves, and each lists a member of the other. Otherwise one node with an old directory, one without peers, or
/// a reused address would take a healthy cluster out of its load balancer.</remarks>
internal static class RivalClusters
{
    /// <summary>The value of <see cref="NodeCard.Rivals"/>.</summary>
    /// <param name="own">This node's record.</param>
    /// <param name="listed">The cards of the listed peers that have responded.</param>
    public static IReadOnlyList<ulong>? Among(NodeRecord own, IEnumerable<NodeCard> listed)
    {
        List<ulong> ids = [.. listed.Where(card => IsRival(own, card)).Select(card => card.Record.Cluster).Distinct()];
        return ids.Count > 0 ? ids : null;
    }

    /// <summary>A member of another cluster that has found this node's cluster among its peers too; null: none.
    /// </summary>
    public static NodeCard? FindMutual(NodeRecord own, IEnumerable<NodeCard> listed) =>
        listed.FirstOrDefault(card => IsRival(own, card) && card.Rivals?.Contains(own.Cluster) == true);

    private static bool IsRival(NodeRecord own, NodeCard card) =>
        card.Serves && card.Record.Service == own.Service && card.Record.Cluster != own.Cluster;
}
