namespace Divvy.StorageFormats.Shapes;

/// <summary>Decides which differences between an older and a newer version would make one misread the other.</summary>
internal static class ChangePolicy
{
    /// <summary>The changes for which the newer version cannot read what the older one writes.</summary>
    /// <param name="comparison">Its writer is the older version.</param>
    /// <param name="older">That version.</param>
    /// <param name="isPredecessor">Whether the newer version directly follows it in a place. Otherwise, a member that
    /// is gone was removed by a version in between, which has been checked.</param>
    public static IEnumerable<ShapeChange> Forward(
        ShapeComparison comparison, ShapeVersion older, Func<Place, bool> isPredecessor)
    {
        foreach (var (place, root) in comparison.Differences.Any() ? comparison.Places : [])
        {
            var differences = root.Collect();
            var follows = isPredecessor(place);
            foreach (var difference in differences)
            {
                var wasMigrated = older.MigratedMembers.Contains(difference.WrittenMember);
                var gained = follows ? FindNewName(difference, differences) : null;
                var isBreaking = difference.Kind switch
                {
                    _ when difference.IsOfReleasedWriter => follows,
                    _ when IsOfExtensionData(difference) && older.HasRules && follows => true,
                    DifferenceKind.LostMember =>
                        wasMigrated || gained is not null || (follows && IsErased(difference, comparison)),
                    DifferenceKind.GainedRule or DifferenceKind.UnusedMigration => follows,
                    DifferenceKind.MigratedKey or DifferenceKind.RevertsStored or DifferenceKind.RawMarks => follows,
                    DifferenceKind.GainedMember => wasMigrated && !differences.Exists(IsMigratedAway),
                    DifferenceKind.LostNumber or DifferenceKind.UnclearParameter => follows,
                    DifferenceKind.MergedElements or DifferenceKind.MovedBit or DifferenceKind.OtherSource => follows,
                    DifferenceKind.RemovedMember or DifferenceKind.DropsMark => false,
                    _ => true,
                };
                if (!isBreaking)
                    continue;
                var container = gained is null ? null : root.FindContainer(difference, gained);
                yield return ChangeTexts.Forward(place, difference, gained, wasMigrated, container);
            }
        }

        bool IsMigratedAway(Difference one) =>
            one.Kind == DifferenceKind.LostMember && older.MigratedMembers.Contains(one.WrittenMember);
    }

    /// <summary>The members that an earlier migration has converted, and that the newer version would read as they are,
    /// because a later migration has brought their names back.</summary>
    /// <param name="comparison">Its writer is the older version.</param>
    /// <param name="older">That version.</param>
    public static IEnumerable<ShapeChange> Unmigrated(ShapeComparison comparison, ShapeVersion older) =>
        from one in older is { HasRules: true, MigratedMembers.Count: > 0 } ? comparison.Places : []
        from pair in one.Root.Reach().Skip(1)
        where pair is { IsConverted: false, Written: { Mark: 0, Formers.Count: 0 }, Read.Formers.Count: > 0 }
        from member in pair.Written.Data
        let back = new Difference(DifferenceKind.ReusedName, pair.Read.Text, pair.Written, pair.Read, member.Name)
        where pair.Read.Find(member.Name) is not null && older.MigratedMembers.Contains(back.WrittenMember)
        select ChangeTexts.Forward(one.Place, back with { Owner = pair.Read }, gained: null, wasMigrated: true);

    /// <summary>The changes for which the older version cannot read what the newer one writes.</summary>
    /// <param name="comparison">Its writer is the newer version.</param>
    /// <param name="older">The other version.</param>
    /// <param name="isRestricted">The newer version checks that its objects are in the range of the older types.
    /// </param>
    /// <param name="isRollback">The older version is the one that starts.</param>
    public static IEnumerable<ShapeChange> Backward(
        ShapeComparison comparison, ShapeVersion older, bool isRestricted, bool isRollback)
    {
        foreach (var (place, root) in comparison.Differences.Any() ? comparison.Places : [])
        {
            var breaking = root.Collect().FindAll(IsBreaking);
            // A migration that changes members is reported by those.
            if (breaking.Exists(one => one.Kind != DifferenceKind.DropsMark))
                breaking.RemoveAll(one => one.Kind == DifferenceKind.DropsMark);
            foreach (var difference in breaking)
                yield return ChangeTexts.Backward(place, difference, isRollback);
        }

        bool IsBreaking(Difference difference) => difference.Kind switch
        {
            DifferenceKind.LostMember => IsErased(difference, comparison),
            DifferenceKind.GainedMember => older.MigratedMembers.Contains(difference.ReadMember),
            DifferenceKind.LostNumber or DifferenceKind.LostParameter or DifferenceKind.UnclearParameter => false,
            DifferenceKind.UnusedMigration or DifferenceKind.MigratedKey or DifferenceKind.RevertsStored => false,
            DifferenceKind.OtherSource or DifferenceKind.MovedBit => false,
            // Version 0.4.0 has admitted such a rollback, and its upgrade must start.
            DifferenceKind.DropsMark => comparison.HasRules,
            _ => !(isRestricted && difference is { IsOfRange: true, Owner: not null }),
        };
    }

    /// <summary>The collections to which a newer version moves what an older one expects in its state.</summary>
    /// <param name="newer">The newer version.</param>
    /// <param name="older">The older version.</param>
    /// <param name="isRollback">The older version is the one that starts.</param>
    public static IEnumerable<ShapeChange> Moved(ShapeIndex newer, ShapeIndex older, bool isRollback) =>
        from place in newer.Places.Values
        where place.EmptiesMember && !older.Places.ContainsKey(place.Id)
        where older.Places.ContainsKey(Place.IdOf(PlaceKind.State, place.Owner, ""))
        let moved = new Difference(DifferenceKind.MovedItems, place.Path, newer[place.Type], newer[place.Type])
        select ChangeTexts.Backward(place, moved, isRollback);

    /// <summary>The changes for which a build that equals a version further back could also be a rename.</summary>
    /// <param name="comparison">Its writer is the version that has run last.</param>
    public static IEnumerable<ShapeChange> Skipping(ShapeComparison comparison) =>
        from one in comparison.Places
        where !one.Place.IsTransient
        let differences = one.Root.Collect().FindAll(difference => !difference.Written.HasRemoved(difference.Member))
        from lost in differences
        let gained = FindNewName(lost, differences)
        where gained is not null
        select ChangeTexts.Skipping(one.Place, lost, gained);

    /// <summary>The new members for which stored values would not get one declared default.</summary>
    /// <param name="comparison">Its writer is a predecessor of the build.</param>
    /// <param name="check">The check of the build's defaults.</param>
    public static IEnumerable<ShapeChange> WrongDefaults(ShapeComparison comparison, DefaultCheck check) =>
        from one in comparison.Places
        where !one.Place.IsTransient
        from gained in one.Root.Collect()
        where gained.Kind == DifferenceKind.GainedMember
        let problem = check(gained.Read, gained.Member)
        where problem is not null
        select ChangeTexts.Forward(one.Place, gained with { Kind = problem.Value }, gained: null);

    /// <summary>The places of a predecessor whose values a new build would leave behind.</summary>
    /// <param name="older">The predecessor.</param>
    /// <param name="build">The build.</param>
    /// <param name="wasStored">Whether any version has stored the values of a place, and not only sent them.</param>
    public static IEnumerable<ShapeChange> Missing(ShapeIndex older, ShapeSet build, Func<Place, bool> wasStored)
    {
        var ids = build.Places.Select(place => place.Id).ToHashSet();
        var classes = build.Places.Where(place => place.Kind is PlaceKind.State or PlaceKind.Effect)
            .Select(place => place.Owner).ToHashSet();
        return from place in older.Places.Values.OrderBy(place => place.Id, StringComparer.Ordinal)
               where place.Kind is not (PlaceKind.Key or PlaceKind.Events or PlaceKind.Result)
               where !ids.Contains(place.Id) && wasStored(place)
               let lacksClass = !classes.Contains(place.Owner)
               where !build.Dropped.Contains(place.Path) && !(lacksClass && build.Dropped.Contains(place.Owner))
               select ChangeTexts.Missing(place, lacksClass);
    }

    /// <summary>The members that only a migration keeps from being lost, or from having their default.</summary>
    public static IEnumerable<string> FindMigratedMembers(ShapeIndex older, ShapeIndex newer)
    {
        return ChangedMembers(usesMigrations: false).Except(ChangedMembers(usesMigrations: true));

        IEnumerable<string> ChangedMembers(bool usesMigrations) =>
            from difference in ShapeComparison.Of(older, newer, usesMigrations).Differences
            where difference.Kind is DifferenceKind.LostMember or DifferenceKind.GainedMember
            select difference.WrittenMember;
    }

    /// <summary>A reader keeps a member that it does not know, unless it computes, ignores, rejects or migrates it,
    /// or drops its marks.</summary>
    private static bool IsErased(Difference lost, ShapeComparison comparison) => lost.Read.Overwrites(lost.Member)
        || lost.Read.Rules.Contains(TypeShape.RejectsUnknown) || comparison.Converted.Contains(lost)
        || comparison.LosesMarks(lost);

    /// <summary>Whether a member may have got or lost <c>[JsonExtensionData]</c>, which moves its entries.</summary>
    private static bool IsOfExtensionData(Difference one) => one.Written.HasExtensionData != one.Read.HasExtensionData
        && one.Kind == (one.Read.HasExtensionData ? DifferenceKind.LostMember : DifferenceKind.GainedMember);

    /// <summary>A member can also have moved to another object of the same value.</summary>
    private static Difference? FindNewName(Difference lost, List<Difference> all) =>
        lost.Kind != DifferenceKind.LostMember
            ? null
            : all.Where(one => one.Kind is DifferenceKind.GainedMember or DifferenceKind.GainedRequired)
                .OrderBy(one => one.Read.Name != lost.Read.Name).FirstOrDefault();
}
