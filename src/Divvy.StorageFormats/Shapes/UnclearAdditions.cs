namespace Divvy.StorageFormats.Shapes;

/// <summary>Finds what a build adds that is harmless for some applications and misreads values in others. The shapes do
/// not show which, so the application has to declare it.</summary>
internal static class UnclearAdditions
{
    /// <summary>The rule of <c>StringComparer.Ordinal</c>, which compares as a collection does.</summary>
    private const string ComparesExactly = $"{TypeShape.ComparesWith} OrdinalCaseSensitiveComparer";

    /// <param name="predecessor">The version that has run last.</param>
    /// <param name="build">The build.</param>
    public static IEnumerable<ShapeChange> Find(ShapeIndex predecessor, ShapeIndex build)
    {
        var comparison = ShapeComparison.Of(predecessor, build);
        return
        [
            .. FindTakenEntries(comparison), .. FindFields(comparison), .. FindLostComparers(predecessor, build),
            .. FindUnmovedItems(predecessor, build), .. FindGainedStates(predecessor, build),
            .. FindChangedSources(predecessor, build),
        ];
    }

    /// <summary>The source type of a migration that both have still reads the values that were never written again.
    /// So it is checked as if it were stored in the place of its target.</summary>
    private static IEnumerable<ShapeChange> FindChangedSources(ShapeIndex predecessor, ShapeIndex build)
    {
        var earlier = SourcesOf(predecessor).ToList();
        var later = SourcesOf(build).ToList();
        return from before in earlier
               join now in later on before.Place.Id equals now.Place.Id
               where before.Text == now.Text || (before.Target == now.Target && IsRenamed(before.Text, now.Text))
               let comparison = ShapeComparison.Of(Only(predecessor, before.Place), Only(build, now.Place))
               where comparison.Differences.Any(IsLoss)
               from change in ChangePolicy.Forward(comparison, new() { HasRules = true }, isPredecessor: _ => true)
               select change;

        bool IsRenamed(string before, string now) =>
            !later.Exists(one => one.Text == before) && !earlier.Exists(one => one.Text == now || one.Target == now);

        static IEnumerable<(Place Place, string Text, string Target)> SourcesOf(ShapeIndex version) =>
            from place in version.Places.Values
            where !place.IsTransient
            from target in version.Reach([place.Type])
            from source in target.Formers
            select (new Place(place) { Type = source }, version[source].Text, target.Text);

        static ShapeIndex Only(ShapeIndex version, Place place) =>
            version with { Places = new Dictionary<string, Place> { [place.Id] = place } };

        static bool IsLoss(Difference one) =>
            one.Kind is DifferenceKind.LostMember or DifferenceKind.LostNumber or DifferenceKind.LostName;
    }

    /// <summary>Only a turn moves the items, so an entity that was never used again still has them in its state.
    /// </summary>
    private static IEnumerable<ShapeChange> FindUnmovedItems(ShapeIndex predecessor, ShapeIndex build) =>
        from place in build.Places.Values
        where !place.EmptiesMember && predecessor.Places.GetValueOrDefault(place.Id) is { EmptiesMember: true }
        let unmoved = new Difference(DifferenceKind.UnmovedItems, place.Path, build[place.Type], build[place.Type])
        select ChangeTexts.Forward(place, unmoved, gained: null);

    /// <summary>The shapes do not show whether a function creates the initial state.</summary>
    private static IEnumerable<ShapeChange> FindGainedStates(ShapeIndex predecessor, ShapeIndex build) =>
        from place in build.Places.Values
        where place is { Kind: PlaceKind.State, Type: not "" } && build[place.Type].Kind == TypeKind.Object
        where predecessor.Places.GetValueOrDefault(place.Id) is { Type: "" }
        where predecessor.Places.Values.Any(other => other.Kind == PlaceKind.Items && other.Owner == place.Owner)
        let gained = new Difference(DifferenceKind.GainedState, place.Owner, build[place.Type], build[place.Type])
        select ChangeTexts.Forward(place, gained, gained: null);

    /// <summary>A computed or ignored member does not read an entry with its name, but erases it.</summary>
    private static IEnumerable<ShapeChange> FindTakenEntries(ShapeComparison comparison) =>
        from one in comparison.Places
        where !one.Place.IsTransient
        from pair in one.Root.Reach()
        where pair.Written.HasExtensionData && pair.Read.HasExtensionData
        from name in pair.Read.Members.Select(member => member.Name).Concat(pair.Read.Ignored)
        where !pair.Written.Overwrites(name)
        let taken = new Difference(DifferenceKind.TakenEntry, pair.Read.Text, pair.Written, pair.Read, name)
        select ChangeTexts.Forward(one.Place, taken with { Owner = pair.Read }, gained: null);

    /// <summary>An older version keeps such a field while it changes the rest.</summary>
    private static IEnumerable<ShapeChange> FindFields(ShapeComparison comparison) =>
        from one in comparison.Places
        where one.Place.Kind is PlaceKind.State or PlaceKind.Items or PlaceKind.Value
        from gained in one.Root.Collect()
        where gained.Kind == DifferenceKind.GainedMember && IsUndeclared(gained.Read, gained.Member)
        select ChangeTexts.Forward(one.Place, gained with { Kind = DifferenceKind.UndeclaredField }, gained: null);

    /// <summary>The field behind a stored property is data, and a plain object is a lock.</summary>
    private static bool IsUndeclared(TypeShape owner, string member) =>
        member is ['#', .. var name] && owner.Find(name) is not { IsComputed: false }
        && owner.Find(member)!.Type != typeof(object).FullName;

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
