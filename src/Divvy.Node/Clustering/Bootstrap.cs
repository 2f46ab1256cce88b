namespace Divvy.Node.Clustering;

/// <summary>Who founds the cluster when nobody has one. Pure.</summary>
/// <remarks>
/// <para>The oldest node does: by boot time, then by name. But nodes that see different siblings disagree on the
/// oldest, and a restart changes it, so age only says who stands. A candidate founds with the pledges of a quorum. A
/// pledge is on disk before it is shown, and holds until its candidate shows a later round, which one that founds never
/// does. Two quorums share a node, so there is one founder, whatever is late, lost or restarted.</para>
/// <para>The price: who has pledged to a candidate that dies waits for its return, for it may have founded. If it
/// returns with an empty disk, the pledge ends once every node answers and none has a cluster.</para>
/// <para>A restored node learns its cluster's ID only when it has opened its store. It never seeks and never votes, so
/// nobody proceeds while it responds. While it is silent, empty nodes cannot tell a restore from a first start, and
/// after <see cref="Patience"/> only a quorum that needs its vote holds them back.</para>
/// </remarks>
internal static class Bootstrap
{
    /// <summary>How long a node waits for listed peers that are silent. One that was started at the same time, and may
    /// have a restored cluster, responds sooner even on a busy machine.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>How long a node that lists only itself leaves for a running cluster to greet it.</summary>
    private static readonly TimeSpan patienceAlone = TimeSpan.FromSeconds(2);

    /// <summary>The node's next record, and what it waits for, for people. For a node that knows of no
    /// cluster.</summary>
    public static (NodeRecord Record, string Reason) Decide(NodeCard self, Electorate all, TimeSpan waited)
    {
        var own = self.Record;
        if (!all.Cards.Any(card => card.Record.Disk == own.Disk))
            return (own, "it is not among its peers, so it waits for one of them to have a cluster");
        if (all.Cards.FirstOrDefault(card => card.Phase != NodePhase.Seeking) is { } starting)
            return (own, $"{starting.Name} is starting, and may have a cluster on its disk");
        if (own.Pledge is { } pledge && !self.Stands)
        {
            var candidate = all.Cards.FirstOrDefault(card => card.Record.Disk == pledge.Disk);
            var isFree = candidate is null
                ? all.IsComplete && all.Cards.Any(card => card.Name == own.Candidate && card.Record.Disk != own.Disk)
                : candidate.Record.Round > pledge.Round;
            return isFree
                ? (own with { Pledge = null }, "its candidate has withdrawn")
                : (own, $"it has voted for {own.Candidate}{(candidate is null ? ", which must come back" : "")}");
        }

        if (self.Stands && all.Cards.Count(card => card.Record.Pledge == self.Candidacy) >= all.Quorum)
            return (own with { Founds = true }, "it bootstraps the cluster");
        var oldest = OldestOf(all.Cards.Where(card => card.Stands || card.Record.Pledge is null).Append(self));
        if (oldest.Record.Disk != own.Disk)
            return Follow(self, oldest);
        if (all.Cards.Count < all.Quorum)
            return (own, $"{all.Cards.Count} of the {all.Quorum} nodes needed to bootstrap a cluster respond");
        return waited >= Patience || (all.IsComplete && (all.Cards.Count > 1 || waited >= patienceAlone))
            ? (own with { Pledge = self.Candidacy }, "it is the oldest free node and becomes a candidate")
            : (own, "it waits for other nodes to respond");
    }

    public static NodeCard OldestOf(IEnumerable<NodeCard> cards) => cards
        .OrderBy(card => card.BootMs).ThenBy(card => card.Name, StringComparer.Ordinal).ThenBy(card => card.Record.Disk)
        .First();

    /// <summary>A node that has a better right to the name of one that seeks; null: none.</summary>
    public static NodeCard? FindNamesake(NodeCard self, IEnumerable<NodeCard> others) => others.FirstOrDefault(
        other => other.Name == self.Name && other.Address != self.Address
            && (other.Record.Cluster != 0 || other.Record.Founds || OldestOf([self, other]) == other));

    private static (NodeRecord, string) Follow(NodeCard self, NodeCard oldest) =>
        self.Stands ? (self.Record with { Pledge = null, Round = self.Record.Round + 1 }, $"{oldest.Name} is older")
        : !oldest.Stands ? (self.Record, $"{oldest.Name} is older")
        : (self.Record with { Pledge = oldest.Candidacy, Candidate = oldest.Name }, $"it has voted for {oldest.Name}");
}
