using Divvy.Client.Etcd;

namespace Divvy.Coordination.Safety;

/// <summary>Answers "may these stop together?" for names of instances, servers and members. A node is all three under
/// one name. What is already down counts as stopped. Pure.</summary>
/// <remarks>The answer does not rely on autopilot shrinking the quorum or on a graceful handoff, so it also holds if
/// the processes are killed. It reserves nothing: two callers can each get a yes for sets that must not both stop.
/// </remarks>
internal sealed class StopCheck(StoreFacts store, IReadOnlyList<NamespaceFacts> spaces, IReadOnlySet<string> names)
{
    private readonly List<MemberInfo> voters = [.. store.Members.Where(member => !member.IsLearner)];

    /// <summary>Every name that can be asked about.</summary>
    public IReadOnlySet<string> Known { get; } = spaces.SelectMany(space => space.Known).Concat(store.Servers)
        .Concat(store.Members.Select(StoreFacts.NameOf)).ToHashSet(StringComparer.Ordinal);

    private bool StopsServer => store.Servers.Any(names.Contains) || store.Members.Any(Stops);

    public DeployVerdict Judge()
    {
        // A namespace that keeps all its instances is affected only through the servers.
        var affected = spaces.Where(space => StopsServer || space.Known.Any(names.Contains));
        return DeployCheck.Conclude(
            [.. DeployCheck.Of(store), .. OfVoters(), .. OfServers(), .. affected.SelectMany(Of)],
            $"stop {NameList.Of([.. names])}",
            "the store keeps its majority, and other instances can take the shards");
    }

    private IEnumerable<DeployReason> OfVoters()
    {
        // A server whose member is not known may hold a vote.
        var unmatched = store.IsEmbedded ? store.Servers.Count(one => names.Contains(one) && MemberOf(one) is null) : 0;
        var stopping = voters.Count(voter => Stops(voter) && !store.IsAbsent(voter)) + unmatched;
        if (stopping == 0)
            yield break;
        var left = Math.Max(0, voters.Count - store.Absent.Count - stopping);
        var behind = voters.Where(voter => !Stops(voter) && IsBehind(voter)).Select(StoreFacts.NameOf).ToList();
        var down = store.Absent.Count > 0 ? $" (already down: {NameList.Of([.. store.Absent])})" : "";
        var text = $"{left} of {voters.Count} voters of the store would remain";
        if (left <= voters.Count / 2)
            yield return new(DeployVerdict.No, $"only {text}{down}");
        else if (left - behind.Count <= voters.Count / 2)
            yield return new(DeployVerdict.Wait, $"the store needs {NameList.Of(behind)} to catch up first");
        else
            yield return new(DeployVerdict.Yes, text + down);
    }

    private IEnumerable<DeployReason> OfServers() =>
        !store.IsEmbedded && store.Servers.Count > 0 && store.Servers.All(names.Contains)
            ? [new(DeployVerdict.No, "no server would remain")]
            : [];

    private IEnumerable<DeployReason> Of(NamespaceFacts space)
    {
        // Stopping an instance that fails or drains makes nothing worse.
        foreach (var reason in DeployCheck.Of(space, needsSpare: false))
        {
            if (reason.Instance is null || !names.Contains(reason.Instance))
                yield return reason;
        }
        if (space.IsDeleting || space.Shards == 0 || !space.Known.Any(names.Contains))
            yield break;
        var left = space.TakerZones.Count(taker => !names.Contains(taker.Name));
        if (left == 0)
        {
            yield return new(DeployVerdict.No, $"no instance would remain to serve {space.Name}", space.Name);
        }
        else if (left < space.InstancesForLoad && left < space.Takers)
        {
            yield return new(
                DeployVerdict.No,
                $"{space.Name} would keep {left} of the {space.InstancesForLoad} instances that its load needs",
                space.Name);
        }
    }

    private bool Stops(MemberInfo member) => names.Contains(StoreFacts.NameOf(member))
        || store.Zones.Any(one => one.Member == member.Id && names.Contains(one.Server));

    private MemberInfo? MemberOf(string server) => store.Members.FirstOrDefault(member =>
        member.Name == server || store.Zones.Any(one => one.Server == server && one.Member == member.Id));

    /// <summary>A member can be connected while it still catches up, or just after a partition began. Its server is
    /// then no candidate, which shows only if the members of all servers are known.</summary>
    private bool IsBehind(MemberInfo voter) =>
        store.IsEmbedded && !store.IsAbsent(voter) && store.Servers.Count > 0
        && store.Servers.All(server => MemberOf(server) is { } member && member.Id != voter.Id);
}
