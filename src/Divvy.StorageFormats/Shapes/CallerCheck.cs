namespace Divvy.StorageFormats.Shapes;

/// <summary>Finds the places in which a process that is not admitted, such as a client, and the running instances would
/// misread each other. It is not known which of them is newer.</summary>
internal static class CallerCheck
{
    /// <summary>Returns the cause for the identifier of each such place.</summary>
    public static Dictionary<string, string> FindConflicts(
        ShapeIndex caller, ShapeRecord record, IReadOnlyList<ShapeIndex> versions)
    {
        var comparisons = versions.Select(version => ShapeComparison.Of(caller, version)).ToList();
        var migrated = record.Versions.SelectMany(version => version.MigratedMembers).ToHashSet();
        var accepted = record.Versions.SelectMany(version => version.Changes.Accepted).ToHashSet();
        // A stored place that agrees with any recorded version has changed only in steps that were checked.
        var agreeing = comparisons.SelectMany(comparison => comparison.Places)
            .Where(one => !one.Place.IsTransient && FindRename(one.Root.Collect()) is null)
            .Select(one => one.Place.Id).ToHashSet();
        Dictionary<string, string> conflicts = [];
        foreach (var index in record.Running)
        {
            var sent = comparisons[index].Places.Where(one => one.Place.Kind == PlaceKind.Arguments);
            var received = ShapeComparison.Of(versions[index], caller).Places
                .Where(one => one.Place.Kind != PlaceKind.Arguments);
            foreach (var (place, root) in sent.Concat(received))
            {
                var differences = root.Collect();
                var conflict = differences.Find(difference => IsSilent(difference, migrated))
                    ?? (agreeing.Contains(place.Id) ? null : FindRename(differences));
                if (conflict is not null && !accepted.Contains(ChangeTexts.Forward(place, conflict, null).Id))
                    conflicts.TryAdd(place.Id, Describe(place, conflict));
            }
        }
        return conflicts;
    }

    /// <summary>Other differences are harmless, or make the reading of a value fail.</summary>
    private static bool IsSilent(Difference difference, HashSet<string> migrated) => difference.Kind switch
    {
        DifferenceKind.MovedParameter or DifferenceKind.OtherNumber or DifferenceKind.OtherZero => true,
        DifferenceKind.MovedElement or DifferenceKind.MovedDerived => true,
        DifferenceKind.GainedMember => difference.Written.Formers.Count > 0 && migrated.Contains(difference.ReadMember),
        _ => false,
    };

    private static Difference? FindRename(List<Difference> differences) =>
        differences.Exists(one => one.Kind == DifferenceKind.GainedMember && !one.Written.HasRemoved(one.Member))
            ? differences.Find(one => one.Kind == DifferenceKind.LostMember)
            : null;

    private static string Describe(Place place, Difference conflict) =>
        $"This process and the instances disagree about '{conflict.Member}' in {place.Text}. Deploy both with the same"
        + " types and migrations.";
}
