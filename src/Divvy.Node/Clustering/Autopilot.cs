namespace Divvy.Node.Clustering;

/// <summary>What the store's leader does about members. Pure; used by one loop.</summary>
/// <remarks>Every node joins as a learner and gets a vote once it has caught up, while there are fewer than five. No
/// voter is removed unless those who answer are a quorum without it. Three voters stay three until there is a
/// successor: two bear no more failures than three of which one is dead, and the dead one may come back.</remarks>
internal sealed class Autopilot(ulong self, TimeSpan deadAfter)
{
    public const int MaxVoters = 5;

    /// <summary>Every member gets every write, and greets every other.</summary>
    public const int MaxMembers = 15;

    private const int KeptVoters = 3;

    /// <summary>How long a member must be silent before a newcomer may take its name or address.</summary>
    private static readonly TimeSpan supersededAfter = TimeSpan.FromSeconds(2);

    private IReadOnlyList<ClusterMember> members = [];
    private IReadOnlyList<NodeCard> cards = [];
    private Dictionary<ulong, TimeSpan> silentSince = [];
    private TimeSpan now;

    /// <summary>A voter that could lead instead; null: none.</summary>
    public ClusterMember? Successor =>
        members.FirstOrDefault(member => member.IsVoter && member.Id != self && IsReady(member));

    private int Voters => members.Count(member => member.IsVoter);

    private IEnumerable<NodeCard> Newcomers =>
        cards.Where(card => card.Phase == NodePhase.Seeking && members.All(member => member.Id != card.Id));

    /// <summary>Takes in a round of greetings.</summary>
    /// <param name="known">The members by the log.</param>
    /// <param name="answered">Who answered, this node included.</param>
    /// <param name="at">A time that never goes back.</param>
    public void Observe(IReadOnlyList<ClusterMember> known, IReadOnlyList<NodeCard> answered, TimeSpan at)
    {
        (members, cards, now) = (known, answered, at);
        // When most are silent, it says more of this node's network than of them.
        silentSince = members.Where(member => CardOf(member) is null && HaveQuorum(members))
            .ToDictionary(member => member.Id, member => silentSince.GetValueOrDefault(member.Id, at));
    }

    /// <summary>What could be done, best first. Once one step is taken, the others no longer hold.</summary>
    public IEnumerable<PilotStep> Steps()
    {
        foreach (var member in members)
        {
            if (CardOf(member) is { } card && card.Address != member.Address)
                yield return new(PilotAction.Relocate, member with { Address = card.Address }, "it answers there");
            if (!member.IsVoter && IsReady(member) && Voters < MaxVoters)
                yield return new(PilotAction.Promote, member, "it has caught up");
        }

        foreach (var member in members)
        {
            if (WhyRemove(member) is not { } reason)
                continue;
            if (member.Id != self && HaveQuorum(members.Where(other => other != member)))
                yield return new(PilotAction.Remove, member, reason);
            if (member.Id == self && Successor is { } next)
                yield return new(PilotAction.MakeLeader, next, "the leader leaves");
        }

        foreach (var card in Newcomers)
        {
            if (members.Count < MaxMembers && !members.Any(member => Collide(member, card)))
                yield return new(PilotAction.Add, new(card.Id, card.Name, card.Address, false), "it asks to join");
        }
    }

    private static bool Collide(ClusterMember member, NodeCard card) =>
        member.Name == card.Name || member.Address == card.Address;

    private string? WhyRemove(ClusterMember member)
    {
        if (CardOf(member)?.Phase == NodePhase.Leaving)
            return "it leaves";
        var silence = now - silentSince.GetValueOrDefault(member.Id, now);
        if (silence >= supersededAfter && Newcomers.Any(card => Collide(member, card)))
            return "a node with an empty disk has taken its place";
        return silence >= deadAfter && (!member.IsVoter || Voters > KeptVoters)
            ? $"it has been silent for {(long)silence.TotalSeconds} s"
            : null;
    }

    private bool HaveQuorum(IEnumerable<ClusterMember> some) =>
        some.Where(member => member.IsVoter)
            .Sum(voter => CardOf(voter)?.Phase is NodePhase.Ready or NodePhase.Leaving ? 1 : -1) > 0;

    private bool IsReady(ClusterMember member) => CardOf(member)?.Phase == NodePhase.Ready;

    private NodeCard? CardOf(ClusterMember member) => cards.FirstOrDefault(card => card.Id == member.Id);
}
