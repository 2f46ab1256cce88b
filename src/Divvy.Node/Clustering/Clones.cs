namespace Divvy.Node.Clustering;

/// <summary>Decides between processes that run on copies of one data directory. Pure.</summary>
internal static class Clones
{
    /// <summary>Of responses with one id, that of the process that is the member: the one that serves, else the older.
    /// </summary>
    public static NodeAnswer FirstOf(IEnumerable<NodeAnswer> answers) => answers
        .OrderBy(answer => answer.Card.Phase is not (NodePhase.Ready or NodePhase.Leaving))
        .ThenBy(answer => answer.Card.BootMs).ThenBy(answer => answer.Card.Address, StringComparer.Ordinal)
        .First();
}
