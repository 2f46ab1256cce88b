namespace Divvy.Node.Clustering;

/// <summary>What the store's leader does about members. Pure; used by one loop.</summary>
/// <remarks>Every node joins as a learner and gets a vote once it has caught up, while there are fewer than five. No
/// voter is removed unless those who answer are a quorum without it. Three voters stay three until there is a
/// successor: two bear no more failures than three of which one is dead, and the dead one may come back.
/// <para>A voter that is stopping, silent or unable to write is <i>absent</i>. It becomes a learner when that makes
/// room for a learner, makes the quorum smaller, or is the only way for the running nodes to keep a quorum. In the
/// last case the stopping voter waits for it (<see cref="MayStop"/>). When no node keeps running, nothing changes.
/// </para>
/// <para>A node cannot tell a scale-down from a slow stop of all nodes. If a minority went on writing, the majority
/// could not restart without it. So nodes that share a fixed list of peers keep their votes when they stop, unless a
/// running node can take one (<see cref="KeepsVotes"/>).</para>
/// <para>Nodes beyond the member limit run without a member. One is added when a member has been removed, so a restart
/// copies no data. Only when fewer than five members remain is one added at once, even above the limit; learners are
/// then removed until the limit holds again.</para>
/// <para>Votes go to the zones that have the fewest (<see cref="ZoneSpread"/>). While all voters are ready, a learner
/// that improves the spread is promoted above the limit, and then a voter of the most crowded zone is demoted. In this
/// order the cluster never tolerates fewer failures than before, and any leader can finish what another began. A
/// memberless node of a zone that lacks members replaces a member in the same way.</para></remarks>
internal sealed class Autopilot(ulong self, TimeSpan deadAfter, int memberLimit = Autopilot.MaxMembers)
{
    public const int MaxVoters = 5;

    /// <summary>Every member gets every write, and greets every other.</summary>
    public const int MaxMembers = 15;

    private const int KeptVoters = 3;

    /// <summary>How long a member must be silent before a newcomer may take its name or address.</summary>
    private static readonly TimeSpan supersededAfter = TimeSpan.FromSeconds(2);

    /// <summary>How long a voter must be absent before it loses its vote; stops within this time are one stop. Longer
    /// than a round of greetings, so a node that found it may stop is gone before anyone counts on it.</summary>
    private static readonly TimeSpan absentAfter = TimeSpan.FromSeconds(2);

    private IReadOnlyList<ClusterMember> members = [];
    private IReadOnlyList<NodeCard> cards = [];
    private Dictionary<ulong, TimeSpan> silentSince = [];
    private Dictionary<ulong, TimeSpan> absentSince = [];
    private ZoneSpread zones = new([]);
    private Dictionary<ulong, string?> zoneOf = [];
    private Dictionary<ulong, NodeCard?> lastCards = [];
    private TimeSpan now;

    /// <summary>Tells of a node that has stopped between two rounds, by the last card that a round has shown.</summary>
    public Func<NodeCard, bool> HasAnnouncedStop { get; init; } = static _ => false;

    /// <summary>Whether nodes keep running that have no quorum, because the others stop with their votes.</summary>
    public bool KeptVotesEndQuorum => KeepsVotes && members.Any(IsReady) && !IsQuorum(members, IsReady);

    /// <summary>A voter that could lead instead; null: none.</summary>
    public ClusterMember? Successor =>
        members.FirstOrDefault(member => member.IsVoter && member.Id != self && IsReady(member));

    /// <summary>Whether this node, which the last round shows as stopping, can stop without costing the running nodes
    /// their quorum.</summary>
    public bool MayStop
    {
        get
        {
            if (members.FirstOrDefault(member => member.Id == self) is not { } own || KeepsVotes
                || !(members.Any(member => CardOf(member) is { Stops: false }) || HasReplacement)
                || !IsQuorum(members, member => CardOf(member) is not null))
                return true;
            // The leader may be promoting a learner that it has not yet seen stopping.
            return IsQuorum(members.Select(member => member == own ? own with { IsVoter = true } : member), IsReady)
                || (!own.IsVoter && (IsAbsent(own) || !HaveQuorum(members)));
        }
    }

    /// <summary>Whether a node that could also run without a member should get one.</summary>
    public bool HasVacancy => members.Count < memberLimit || members.Count(member => !IsGone(member)) < MaxVoters;

    /// <summary>Whether this node is a learner, and a vote is vacant.</summary>
    public bool AwaitsVote => HasVacantVote && members.Any(member => member.Id == self && !member.IsVoter);

    /// <summary>An absent voter does not count against the lower limit of zones: it is demoted afterwards.</summary>
    private bool HasVacantVote =>
        Voters < MaxVoters && members.Count(member => member.IsVoter && !IsAbsent(member)) < zones.VoterLimit;

    /// <summary>Lists that differ mean that the operator is changing the members. A failed voter loses its vote as
    /// usual, because the others must keep serving.</summary>
    private bool KeepsVotes =>
        lastCards.GetValueOrDefault(self)?.Peers is { } list && Voters >= KeptVoters && Voters <= list.Count
        && lastCards.Values.All(card => card is null || card.Peers == list)
        && members.All(member => !member.IsVoter || IsReady(member) || IsStopped(member))
        && !members.Any(member => !member.IsVoter && CardOf(member) is { Stops: false }) && !HasReplacement;

    private bool AreVotersReady => members.All(member => !member.IsVoter || IsReady(member));

    private bool HasReplacement => Newcomers.Any(card => card.Via is not null);

    private int Voters => members.Count(member => member.IsVoter);

    private IEnumerable<NodeCard> Newcomers => cards.Where(
        card => card is { Phase: NodePhase.Seeking, Stops: false } && members.All(member => member.Id != card.Id));

    /// <summary>Takes in a round of greetings.</summary>
    /// <param name="known">The members by the log.</param>
    /// <param name="answered">Who answered, this node included.</param>
    /// <param name="at">A time that never goes back.</param>
    public void Observe(IReadOnlyList<ClusterMember> known, IReadOnlyList<NodeCard> answered, TimeSpan at)
    {
        (members, cards, now) = (known, answered, at);
        lastCards = members.ToDictionary(one => one.Id, one => CardOf(one) ?? lastCards.GetValueOrDefault(one.Id));
        // When most are silent, it says more of this node's network than of them.
        silentSince = members.Where(member => CardOf(member) is null && HaveQuorum(members))
            .ToDictionary(member => member.Id, member => silentSince.GetValueOrDefault(member.Id, at));
        absentSince = members.Where(member => !IsReady(member) && HaveQuorum(members))
            .ToDictionary(member => member.Id, member => absentSince.GetValueOrDefault(member.Id, at));
        // A member counts for its zone until it is gone, so that a stop of all nodes changes no vote.
        zoneOf = members.Where(member => CardOf(member) is not null || zoneOf.ContainsKey(member.Id))
            .ToDictionary(member => member.Id, member => CardOf(member) is { } card ? card.Zone : zoneOf[member.Id]);
        var running = members.Where(member => zoneOf.ContainsKey(member.Id) && !IsGone(member));
        zones = new ZoneSpread([.. running.Select(member => (member, zoneOf[member.Id]))]);
    }

    /// <summary>Whether the last round showed these members, all settled, nobody else and nothing to do.</summary>
    public bool IsSettled(IReadOnlyList<ClusterMember> known) =>
        members.SequenceEqual(known) && cards.Count == members.Count
        && members.All(member => CardOf(member) is { IsSettled: true }) && !Steps().Any();

    /// <summary>Whether a memberless node should get a member although there is no vacancy.</summary>
    public bool WantsZoneOf(NodeCard card) =>
        members.Count <= memberLimit && members.All(IsReady) && zones.Lacks(card.Zone);

    /// <summary>What could be done, best first. Once one step is taken, the others no longer hold.</summary>
    public IEnumerable<PilotStep> Steps()
    {
        foreach (var step in Relocations().Concat(Promotions()))
            yield return step;

        foreach (var member in members)
        {
            if (WhyRemove(member) is not { } reason)
                continue;
            if (member.Id != self && HaveQuorum(members.Where(other => other != member)))
                yield return new(PilotAction.Remove, member, reason);
            if (member.Id == self && Successor is { } next)
                yield return new(PilotAction.MakeLeader, next, "the leader leaves");
        }

        foreach (var step in Demotions().Concat(SurplusVoters()))
            yield return step;

        foreach (var card in Newcomers)
        {
            var hasRoom = NeedsMember(card) ? members.Count < MaxMembers : HasVacancy || WantsZoneOf(card);
            if (hasRoom && !members.Any(member => Collide(member, card)))
                yield return new(PilotAction.Add, new(card.Id, card.Name, card.Address, false), "it asks to join");
        }
    }

    /// <summary>The voters that a step relies on for a quorum afterwards. A round waits for silent nodes, so their
    /// responses may be a second old.</summary>
    public IEnumerable<ClusterMember> VotersToConfirm(PilotStep step) =>
        step is { Action: PilotAction.Remove or PilotAction.Demote, Member.IsVoter: true }
            ? members.Where(member => member.IsVoter && member != step.Member && Responds(member))
            : [];

    private static bool NeedsMember(NodeCard card) => card.MaxMembers is null;

    private static bool Collide(ClusterMember member, NodeCard card) =>
        member.Name == card.Name || member.Address == card.Address;

    /// <summary>The store never gives two members one address. When members have swapped theirs, one of them first gets
    /// an address that does not exist. Its connections do not depend on that.</summary>
    private IEnumerable<PilotStep> Relocations()
    {
        var moved = members.Where(member => CardOf(member) is { } card && card.Address != member.Address).ToList();
        foreach (var member in moved)
        {
            var address = CardOf(member)!.Address;
            if (members.All(other => other.Address != address))
                yield return new(PilotAction.Relocate, member with { Address = address }, "it responds there");
        }

        var isCycle = moved.TrueForAll(member => moved.Exists(other => other.Address == CardOf(member)!.Address));
        if (isCycle && moved is [var first, ..])
        {
            var nowhere = first with { Address = $"moving-{first.Id:x}.invalid:1" };
            yield return new(PilotAction.Relocate, nowhere, "another member has taken its address");
        }
    }

    private IEnumerable<PilotStep> Promotions()
    {
        foreach (var learner in members.Where(one => !one.IsVoter && IsReady(one)).OrderBy(zones.VotersBeside))
        {
            if (HasVacantVote)
                yield return new(PilotAction.Promote, learner, "it has caught up");
            else if (Voters == zones.VoterLimit && AreVotersReady && zones.GainsFrom(learner))
                yield return new(PilotAction.Promote, learner, "its zone has too few voters");
        }
    }

    /// <summary>The most crowded zone has a voter besides the leader, unless every zone has one voter. Without
    /// zones, only a restore of many members leaves too many voters.</summary>
    private IEnumerable<PilotStep> SurplusVoters() =>
        from voter in members
        where Voters > zones.VoterLimit && AreVotersReady
        where voter.IsVoter && voter.Id != self && zones.HasMostVoters(voter)
        select new PilotStep(PilotAction.Demote, voter, WhySurplus);

    private string WhySurplus => zones.HasZones ? "its zone has too many voters" : "the cluster has too many voters";

    private IEnumerable<PilotStep> Demotions()
    {
        if (KeepsVotes || WhyDemote() is not { } reason)
            yield break;
        // Those that still respond go last: their votes commit the steps before.
        var absent = members.Where(member => member.IsVoter && IsAbsent(member));
        foreach (var voter in absent.OrderBy(Responds).ThenBy(member => member.Id == self))
        {
            if (voter.Id != self && HaveQuorum(members.Where(other => other != voter)))
                yield return new(PilotAction.Demote, voter, reason);
            if (voter.Id == self && Successor is { } next)
                yield return new(PilotAction.MakeLeader, next, "the leader stops");
        }
    }

    private string? WhyDemote()
    {
        if (!IsQuorum(members, IsReady))
        {
            return members.Any(IsReady) && members.All(member => !member.IsVoter || IsReady(member) || IsAbsent(member))
                ? "the nodes that keep running need a quorum without it"
                : null;
        }

        if (Voters >= MaxVoters && members.Any(member => !member.IsVoter && IsReady(member)))
            return "it is absent, and a learner takes its vote";
        var present = Math.Max(KeptVoters, members.Count(member => member.IsVoter && IsReady(member)));
        return present / 2 < Voters / 2 ? "it is absent, and the others tolerate more failures without it" : null;
    }

    private string? WhyRemove(ClusterMember member)
    {
        if (CardOf(member)?.Phase == NodePhase.Leaving)
            return "it leaves";
        var silence = now - silentSince.GetValueOrDefault(member.Id, now);
        if (silence >= supersededAfter && Newcomers.Any(card => Collide(member, card)))
            return "a node with an empty disk has taken its place";
        if (silence >= supersededAfter && !member.IsVoter && members.Count >= MaxMembers && Newcomers.Any(NeedsMember))
            return "it is silent, and a new node needs its place";
        if (!member.IsVoter && members.Count > memberLimit && (silence >= supersededAfter || CanRunWithout(member)))
            return $"the cluster has more than {memberLimit} members";
        return silence >= deadAfter && (!member.IsVoter || (Voters > KeptVoters && !KeepsVotes))
            ? $"it has been silent for {(long)silence.TotalSeconds} s"
            : null;
    }

    private bool CanRunWithout(ClusterMember member) =>
        Voters >= zones.VoterLimit && members.All(IsReady) && !NeedsMember(CardOf(member)!)
        && zones.HasMostMembers(member) && !zones.GainsFrom(member);

    private static bool IsQuorum(IEnumerable<ClusterMember> some, Func<ClusterMember, bool> counts) =>
        some.Where(member => member.IsVoter).Sum(voter => counts(voter) ? 1 : -1) > 0;

    private bool HaveQuorum(IEnumerable<ClusterMember> some) => IsQuorum(some, Responds);

    private bool Responds(ClusterMember member) => CardOf(member)?.Phase is NodePhase.Ready or NodePhase.Leaving;

    private bool IsReady(ClusterMember member) => CardOf(member) is { Phase: NodePhase.Ready, Stops: false };

    /// <summary>Also a member that this node has never seen, as after the restart of a majority.</summary>
    private bool IsStopped(ClusterMember member) =>
        lastCards[member.Id] is not { Stops: false } last || HasAnnouncedStop(last);

    private bool IsAbsent(ClusterMember member) => now - absentSince.GetValueOrDefault(member.Id, now) >= absentAfter;

    /// <summary>Not a member that catches up: another one would need as long.</summary>
    private bool IsGone(ClusterMember member) => IsAbsent(member) && CardOf(member) is null or { Stops: true };

    private NodeCard? CardOf(ClusterMember member) => cards.FirstOrDefault(card => card.Id == member.Id);
}
