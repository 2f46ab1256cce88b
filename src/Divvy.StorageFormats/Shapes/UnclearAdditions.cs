namespace Divvy.StorageFormats.Shapes;

/// <summary>Finds what a build adds that is harmless for some applications and misreads values in others. The shapes do
/// not show which, so the application has to declare it.</summary>
internal static class UnclearAdditions
{
    /// <summary>The rule of <c>StringComparer.Ordinal</c>, which compares as a collection does.</summary>
    private const string ComparesExactly = $"{TypeShape.ComparesWith} OrdinalCaseSensitiveComparer";

    /// <param name="predecessor">The version that has run last.</param>
    /// <param name="build">The build.</param>
    public static IEnumerable<ShapeChange> Find(ShapeIndex predecessor, ShapeIndex build) =>
        FindMembers(ShapeComparison.Of(predecessor, build)).Concat(FindLostComparers(predecessor, build));

    private static IEnumerable<ShapeChange> FindMembers(ShapeComparison comparison) =>
        from one in comparison.Places
        where !one.Place.IsTransient
        from gained in one.Root.Collect()
        where gained.Kind == DifferenceKind.GainedMember
        let kind = KindOf(gained, one.Place)
        where kind is not null
        select ChangeTexts.Forward(one.Place, gained with { Kind = kind.Value }, gained: null);

    private static DifferenceKind? KindOf(Difference gained, Place place)
    {
        if (gained.Written.HasExtensionData && gained.Read.HasExtensionData)
            return DifferenceKind.TakenEntry;
        // An older version keeps the field while it changes the rest. The field behind a stored property is data.
        var isRewritten = place.Kind is PlaceKind.State or PlaceKind.Items or PlaceKind.Value;
        var isUndeclared = gained.Member is ['#', .. var name] && gained.Read.Find(name) is not { IsComputed: false };
        return isRewritten && isUndeclared ? DifferenceKind.UndeclaredField : null;
    }

    /// <summary>The record does not say which member a collection empties, so each one with its items counts.</summary>
    private static IEnumerable<ShapeChange> FindLostComparers(ShapeIndex predecessor, ShapeIndex build) =>
        from place in build.Places.Values
        where place is { EmptiesMember: true, Format: not "list" } && !predecessor.Places.ContainsKey(place.Id)
        let stateId = Place.IdOf(PlaceKind.State, place.Owner, "")
        where predecessor.Places.ContainsKey(stateId)
        from version in new[] { predecessor, build }
        from owner in version.Reach([version.Places[stateId].Type])
        from member in owner.Data
        where member.Rules.Any(HasComparer) && version[member.Type].Kind == TypeKind.Dictionary
        where version[version[member.Type].Element].Text == build[place.Type].Text
        let items = build[place.Type]
        let lost = new Difference(DifferenceKind.LostComparer, place.Path, items, items, $"{owner.Text}.{member.Name}")
        select ChangeTexts.Forward(place, lost, gained: null);

    private static bool HasComparer(string rule) =>
        rule.StartsWith(TypeShape.ComparesWith, StringComparison.Ordinal) && rule is not ComparesExactly;
}
