namespace Divvy.Node.Clustering;

/// <summary>Those who have a say in founding a cluster, as one round of greetings found them.</summary>
/// <param name="Listed">How many addresses discovery names.</param>
/// <param name="Expected">The setting <c>BootstrapExpect</c>; 0: none.</param>
/// <param name="Cards">Who answered at these addresses, each once; the node itself if it is listed.</param>
internal sealed record Electorate(int Listed, int Expected, IReadOnlyList<NodeCard> Cards)
{
    /// <summary>Leaves out the nodes that never take a member, since they cannot store a vote. One that does not
    /// respond still counts as listed, which only makes the quorum larger.</summary>
    public static Electorate Of(int listed, int expected, IReadOnlyList<NodeCard> cards) =>
        new(listed - cards.Count(card => card.NeverMember), expected, [.. cards.Where(card => !card.NeverMember)]);

    public int Quorum => Math.Max(Expected, (Listed / 2) + 1);

    public bool IsComplete => Cards.Count >= Math.Max(Listed, Expected);
}
