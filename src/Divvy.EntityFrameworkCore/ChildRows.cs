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
    /// <exception cref="InvalidOperationException">It has set children that were not loaded.</exception>
    public static void Update(EntityEntry row, Action map)
    {
        var navigations = row.Navigations.Where(one => one.Metadata is ISkipNavigation || IsToChild(one.Metadata))
            .Select(one => (Entry: one, Before: ChildrenOf(one))).ToList();
        map();
        foreach (var (navigation, before) in navigations)
        {
            var after = ChildrenOf(navigation);
            var hasAdded = !after.IsSubsetOf(before);
            if (hasAdded && !navigation.IsLoaded)
            {
                var name = navigation.Metadata.Name;
                throw new InvalidOperationException(
                    $"The mapping sets {row.Metadata.DisplayName()}.{name}, whose stored rows would remain. Add"
                        + $" Include(row => row.{name}) to the first argument of ToEntityFramework.");
            }

            // Entity Framework would keep the replaced children of an optional relationship, without a parent.
            if (navigation.Metadata is INavigation { ForeignKey: { DeleteBehavior: DeleteBehavior.ClientSetNull } key }
                && (hasAdded || key.DependentToPrincipal is null))
                row.Context.RemoveRange(before.Where(child => !after.Contains(child)));
        }
    }

    private static bool IsToChild(INavigationBase navigation) =>
        navigation is INavigation { IsOnDependent: false, ForeignKey.IsOwnership: false };

    private static IEnumerable<string> PathsFrom(List<IEntityType> ancestors) =>
        from navigation in ancestors[^1].GetNavigations()
        where IsToChild(navigation) && !ancestors.Contains(navigation.TargetEntityType)
        from rest in PathsFrom([.. ancestors, navigation.TargetEntityType]).DefaultIfEmpty()
        select rest is null ? navigation.Name : $"{navigation.Name}.{rest}";

    private static HashSet<object> ChildrenOf(NavigationEntry navigation)
    {
        var value = navigation.CurrentValue;
        var children = navigation.Metadata.IsCollection && value is IEnumerable many ? many : new[] { value };
        return new(children.OfType<object>(), ReferenceEqualityComparer.Instance);
    }
}
