namespace Divvy.Coordination.Safety;

/// <summary>Finds the zones whose loss would stop the store or a namespace, counting what is already down. A cluster
/// without zones has no findings. Pure.</summary>
internal static class ZoneCheck
{
    public static IEnumerable<ZoneFinding> Judge(StoreFacts store, IEnumerable<NamespaceFacts> spaces) =>
        (store.IsEmbedded ? OfVoters(store) : OfServers(store)).Concat(spaces.SelectMany(OfInstances));

    private static IEnumerable<ZoneFinding> OfVoters(StoreFacts store)
    {
        // A server's zone is in the store, so nothing is known while that fails.
        if (store.Failure is not null)
            return [];
        var voters = store.Members.Count(member => !member.IsLearner);
        List<(string Name, string Zone)> up =
        [
            .. from member in store.Members
               where !member.IsLearner && !store.IsAbsent(member)
               select (StoreFacts.NameOf(member), store.ZoneOf(member)),
        ];
        if (OfLabels(up, "voters of the store", null) is { } finding)
            return [finding];
        return from zone in Sizes(up)
               let left = up.Count - zone.Value
               where left <= voters / 2
               select new ZoneFinding(
                   ZoneFindingKind.LosesMajority,
                   $"losing zone {zone.Key} would stop the store, with {left} of {voters} voters left"
                       + " (keep voters running in at least three zones)");
    }

    private static IEnumerable<ZoneFinding> OfServers(StoreFacts store)
    {
        List<(string, string)> servers = [.. store.Servers.Select(server => (server, store.ZoneOf(server)))];
        return store.Failure is null && OfLabels(servers, "servers", null) is { } finding ? [finding] : [];
    }

    private static IEnumerable<ZoneFinding> OfInstances(NamespaceFacts space)
    {
        if (space.IsDeleting)
            return [];
        if (OfLabels(space.TakerZones, $"instances of {space.Name}", space.Name) is { } finding)
            return [finding];
        return from zone in Sizes(space.TakerZones)
               let left = space.TakerZones.Count - zone.Value
               where left < space.InstancesForLoad
               select new ZoneFinding(
                   ZoneFindingKind.LosesCapacity,
                   $"losing zone {zone.Key} would leave {space.Name} with {left} of the {space.InstancesForLoad}"
                       + " instances that its load needs (add instances in other zones)",
                   space.Name);
    }

    private static ZoneFinding? OfLabels(IReadOnlyList<(string Name, string Zone)> all, string what, string? space)
    {
        var unlabeled = all.Where(one => one.Zone.Length == 0).Select(one => one.Name).ToList();
        if (unlabeled.Count == all.Count)
            return null;
        if (unlabeled.Count > 0)
        {
            return new(
                ZoneFindingKind.Unlabeled,
                $"some {what} have no zone, so the loss of a zone may stop them all"
                    + $" (set one on {NameList.Of(unlabeled)})",
                space);
        }
        return Sizes(all) is [var only]
            ? new(
                ZoneFindingKind.OneZone,
                $"losing zone {only.Key} would stop all {what} (run some in other zones)",
                space)
            : null;
    }

    private static List<KeyValuePair<string, int>> Sizes(IEnumerable<(string Name, string Zone)> all) =>
    [
        .. all.Where(one => one.Zone.Length > 0).CountBy(one => one.Zone)
            .OrderBy(zone => zone.Key, StringComparer.Ordinal),
    ];
}
