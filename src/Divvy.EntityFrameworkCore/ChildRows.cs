using System.Collections;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Divvy.EntityFrameworkCore;

/// <summary>Makes the child rows that a mapping sets replace the stored ones, instead of adding to them.</summary>
internal static class ChildRows
{
    /// <summary>Includes the rows that depend on those of a query, unless the application has shaped it.</summary>
    public static IQueryable<TRow> Include<TRow>(IQueryable<TRow> rows, IEntityType type)
        where TRow : class
    {
        if (rows is not DbSet<TRow> || PathsFrom([type]).ToList() is not [_, ..] paths)
            return rows;
        return paths.Aggregate(rows, (query, path) => query.Include(path)).AsSplitQuery();
    }

    /// <summary>Runs the mapping of an existing row.</summary>
    public static void Update(EntityEntry row, NavigationProbe probe, Action map)
    {
        var navigations = NavigationsBelow(row);
        var stored = navigations.ConvertAll(one => (one.Entry, ChildrenOf(one.Entry)));
        var parts = PartsOf(row.Context, row.Entity);
        probe.Run(navigations, map);
        var kept = DescendantsOf(row.Context, row.Entity).Select(one => one.Child).Append(row.Entity)
            .ToHashSet(ReferenceEqualityComparer.Instance);
        RequireParts(navigations.Where(one => !kept.Contains(one.Entry.EntityEntry.Entity)), probe);
        parts.ExceptWith(PartsOf(row.Context, row.Entity));
        Remove(row.Context, parts);
        foreach (var (navigation, before) in stored)
        {
            var after = ChildrenOf(navigation);
            var hasAdded = !after.IsSubsetOf(before);
            // Entity Framework deletes replaced children only if their relationship is required and cascades.
            if (navigation.Metadata is INavigation { IsOnDependent: false, ForeignKey: var key } && !DeletesOrphans(key)
                && (hasAdded || key.IsRequired || key.DependentToPrincipal is null))
                Remove(row.Context, before.Where(child => !after.Contains(child)));
        }
    }

    /// <summary>Removes a row, and the children that mean nothing without it.</summary>
    public static void RemoveWithParts(DbContext context, object row, NavigationProbe probe)
    {
        RequireParts(NavigationsBelow(context.Entry(row)), probe);
        Remove(context, PartsOf(context, row));
        context.Remove(row);
    }

    /// <summary>The children and owned objects that a row has now, at any depth. It detects no changes.</summary>
    public static List<(INavigation Navigation, object Child)> DescendantsOf(DbContext context, object row)
    {
        List<(INavigation Navigation, object Child)> all = [];
        HashSet<object> seen = new([row], ReferenceEqualityComparer.Instance);
        Visit(row, declared: null);
        return all;

        void Visit(object parent, IEntityType? declared)
        {
            var type = declared?.IsOwned() == true ? declared : context.Model.FindRuntimeEntityType(parent.GetType());
            var navigations = type?.GetNavigations() ?? [];
            foreach (var navigation in navigations.Where(one => !one.IsOnDependent && !one.IsShadowProperty()))
            {
                var value = navigation.GetGetter().GetClrValueUsingContainingEntity(parent);
                foreach (var child in ChildrenOf(navigation, value))
                {
                    all.Add((navigation, child));
                    if (seen.Add(child))
                        Visit(child, navigation.TargetEntityType);
                }
            }
        }
    }

    /// <summary>Marks the new children of a row as added, at any depth. Entity Framework takes a child that has its
    /// own generated key, such as a <see cref="Guid"/>, for a stored row.</summary>
    /// <param name="row">The row, after its changes were detected.</param>
    /// <param name="known">The rows that were loaded. It gets the new ones.</param>
    /// <param name="cancellationToken">Cancels the search for a child that another parent has.</param>
    public static async Task AddNewAsync(EntityEntry row, HashSet<object> known, CancellationToken cancellationToken)
    {
        HashSet<object> seen = new(ReferenceEqualityComparer.Instance);
        List<EntityEntry> rows = [row];
        for (var index = 0; index < rows.Count; index++)
        {
            var navigations = rows[index].Navigations
                .Where(one => one.Metadata is INavigation { IsOnDependent: false });
            rows.AddRange([.. navigations.SelectMany(ChildrenOf).Where(seen.Add).Select(row.Context.Entry)]);
        }

        foreach (var child in rows.Skip(1).Where(one => known.Add(one.Entity)))
        {
            if (child.State is not (EntityState.Modified or EntityState.Unchanged))
                continue;
            var isOfOtherParent = !child.Metadata.IsOwned()
                && await child.GetDatabaseValuesAsync(cancellationToken).ConfigureAwait(false) is not null;
            if (!isOfOtherParent)
                child.State = EntityState.Added;
        }
    }

    /// <summary>Adds the rows that are loaded from now on, as by a lazy-loading proxy, until it is disposed.</summary>
    public static IDisposable NoteQueried(DbContext context, HashSet<object> known) => new QueriedRows(context, known);

    /// <summary>The navigations of a row and its loaded descendants, with their paths: those to children, and those to
    /// other rows that they refer to.</summary>
    public static List<(NavigationEntry Entry, string Path)> NavigationsBelow(EntityEntry row)
    {
        HashSet<object> seen = new([row.Entity], ReferenceEqualityComparer.Instance);
        var all = NavigationsOf(row, "").ToList();
        for (var index = 0; index < all.Count; index++)
        {
            var (navigation, path) = all[index];
            var children = IsToChild(navigation.Metadata) ? ChildrenOf(navigation).Where(seen.Add) : [];
            all.AddRange([.. children.SelectMany(child => NavigationsOf(row.Context.Entry(child), $"{path}."))]);
        }

        return all;

        static IEnumerable<(NavigationEntry Entry, string Path)> NavigationsOf(EntityEntry entry, string prefix) =>
            entry.Navigations.Where(one => one.Metadata is ISkipNavigation || IsToChild(one.Metadata) || Refers(one))
                .Select(one => (one, prefix + one.Metadata.Name));
    }

    /// <summary>The descendants of a row whose relationship is optional only because their class has no member for it.
    /// Entity Framework would keep them without a parent.</summary>
    private static HashSet<object> PartsOf(DbContext context, object row)
    {
        HashSet<object> parts = new(ReferenceEqualityComparer.Instance);
        HashSet<object> seen = new(ReferenceEqualityComparer.Instance);
        Visit(row);
        return parts;

        // An entry of the context would detect changes, and so track a new child beside the one that it replaces.
        void Visit(object parent)
        {
            var navigations = context.Model.FindRuntimeEntityType(parent.GetType())?.GetNavigations() ?? [];
            foreach (var navigation in navigations.Where(one => !one.IsOnDependent && !one.IsShadowProperty()))
            {
                var key = navigation.ForeignKey;
                var isPart = IsOfPart(key);
                var children = ChildrenOf(navigation, navigation.GetGetter().GetClrValueUsingContainingEntity(parent));
                foreach (var child in isPart || key.IsRequired ? children.Where(seen.Add) : [])
                {
                    if (isPart)
                        parts.Add(child);
                    Visit(child);
                }
            }
        }
    }

    private static bool IsOfPart(IForeignKey key) =>
        key is { DeleteBehavior: DeleteBehavior.ClientSetNull, DependentToPrincipal: null }
        && key.Properties.All(property => property.IsShadowProperty());

    /// <summary>The database does not delete the parts of a removed row, so the batch starts again with them loaded.
    /// </summary>
    private static void RequireParts(IEnumerable<(NavigationEntry Entry, string Path)> ofRemoved, NavigationProbe probe)
    {
        var missing = ofRemoved.Where(one => !one.Entry.IsLoaded && LeadsToParts(one.Entry.Metadata, []));
        probe.Used.UnionWith(missing.Select(one => (one.Path, false)));

        static bool LeadsToParts(INavigationBase next, HashSet<INavigationBase> seen) =>
            next is INavigation { ForeignKey: var key } && IsToChild(next) && seen.Add(next)
            && (IsOfPart(key)
                || (key.IsRequired && next.TargetEntityType.GetNavigations().Any(one => LeadsToParts(one, seen))));
    }

    /// <summary>Detecting changes meanwhile would track a new child beside the one that it replaces.</summary>
    private static void Remove(DbContext context, IEnumerable<object> rows)
    {
        var detects = context.ChangeTracker.AutoDetectChangesEnabled;
        context.ChangeTracker.AutoDetectChangesEnabled = false;
        try
        {
            context.RemoveRange(rows);
        }
        finally
        {
            context.ChangeTracker.AutoDetectChangesEnabled = detects;
        }
    }

    private static bool DeletesOrphans(IForeignKey key) =>
        key is { IsRequired: true, DeleteBehavior: DeleteBehavior.Cascade or DeleteBehavior.ClientCascade };

    /// <summary>Whether a foreign key names a row that its navigation lacks.</summary>
    private static bool Refers(NavigationEntry navigation) =>
        navigation.Metadata is INavigation { IsOnDependent: true, ForeignKey: { IsOwnership: false } key }
        && navigation.CurrentValue is null
        && key.Properties.All(property => navigation.EntityEntry.Property(property).CurrentValue is not null);

    private static bool IsToChild(INavigationBase navigation) =>
        navigation is INavigation { IsOnDependent: false, ForeignKey.IsOwnership: false };

    private static IEnumerable<string> PathsFrom(List<IEntityType> ancestors) =>
        from navigation in ancestors[^1].GetNavigations()
        where IsToChild(navigation) && !ancestors.Contains(navigation.TargetEntityType)
        from rest in PathsFrom([.. ancestors, navigation.TargetEntityType]).DefaultIfEmpty()
        select rest is null ? navigation.Name : $"{navigation.Name}.{rest}";

    private static HashSet<object> ChildrenOf(NavigationEntry navigation) =>
        ChildrenOf(navigation.Metadata, navigation.CurrentValue);

    private static HashSet<object> ChildrenOf(INavigationBase navigation, object? value)
    {
        var children = navigation.IsCollection && value is IEnumerable many ? many : new[] { value };
        return new(children.OfType<object>(), ReferenceEqualityComparer.Instance);
    }

    private sealed class QueriedRows : IDisposable
    {
        private readonly ChangeTracker tracker;
        private readonly HashSet<object> known;

        public QueriedRows(DbContext context, HashSet<object> known)
        {
            (tracker, this.known) = (context.ChangeTracker, known);
            tracker.Tracked += Note;
        }

        public void Dispose() => tracker.Tracked -= Note;

        private void Note(object? sender, EntityTrackedEventArgs tracked)
        {
            if (tracked.FromQuery)
                known.Add(tracked.Entry.Entity);
        }
    }
}
