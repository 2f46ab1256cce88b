namespace Divvy.Node.Clustering;

/// <summary>How the running members are spread over zones. Zones count only when every one of them has a zone, so
/// nothing changes while an upgrade introduces them. Pure.</summary>
internal sealed class ZoneSpread(List<(ClusterMember Member, string? Zone)> members)
{
    /// <summary>Five voters survive the loss of a zone that holds two, and three the loss of a zone that holds one.
    /// </summary>
    private const int MaxVotersInZone = 2;

    private const int MinZones = 3;

    private readonly List<(ClusterMember Member, string? Zone)> running =
        members.Exists(one => string.IsNullOrEmpty(one.Zone)) ? [] : members;

    /// <summary>Three voters, if only so few survive the loss of any zone: two of three zones have a single member.
    /// </summary>
    public int VoterLimit => Zones.Count == MinZones && Zones.Count(zone => MembersIn(zone) < MaxVotersInZone) > 1
        ? MinZones
        : Autopilot.MaxVoters;

    public bool HasZones => running.Count > 0;

    private List<string?> Zones => [.. running.Select(one => one.Zone).Distinct()];

    private int MostVoters => Zones.Select(VotersIn).DefaultIfEmpty().Max();

    private int MostMembers => Zones.Select(MembersIn).DefaultIfEmpty().Max();

    /// <summary>The running voters in a member's zone; 0 without zones.</summary>
    public int VotersBeside(ClusterMember member) => VotersIn(ZoneOf(member));

    /// <summary>Whether the voters are spread better if this learner replaces one of the most crowded zone.</summary>
    public bool GainsFrom(ClusterMember learner) => ZoneOf(learner) is { } zone && VotersIn(zone) + 1 < MostVoters;

    /// <summary>True for all members without zones.</summary>
    public bool HasMostVoters(ClusterMember member) => VotersBeside(member) == MostVoters;

    /// <summary>True for all members without zones.</summary>
    public bool HasMostMembers(ClusterMember member) => MembersIn(ZoneOf(member)) == MostMembers;

    /// <summary>Whether a zone has fewer members than it should have voters, while another could spare one.</summary>
    public bool Lacks(string? zone) =>
        zone is { Length: > 0 } && MembersIn(zone) < MaxVotersInZone && MembersIn(zone) + 1 < MostMembers;

    private string? ZoneOf(ClusterMember member) => running.Find(one => one.Member == member).Zone;

    private int VotersIn(string? zone) => running.Count(one => one.Zone == zone && one.Member.IsVoter);

    private int MembersIn(string? zone) => running.Count(one => one.Zone == zone);
}
