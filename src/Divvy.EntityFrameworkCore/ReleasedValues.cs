using System.Collections;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Divvy.EntityFrameworkCore;

/// <summary>The unique values that one change gives up, in its row or in children at any depth.</summary>
internal sealed class ReleasedValues
{
    private static readonly EqualityComparer<object?[]> sameRow = EqualityComparer<object?[]>.Create(
        StructuralComparisons.StructuralEqualityComparer.Equals,
        StructuralComparisons.StructuralEqualityComparer.GetHashCode);

    private readonly List<(object?[] Row, IProperty Property)> cells;
    private readonly List<(object?[] Row, IProperty Property, object? Value)> stored = [];

    /// <summary>Finds those that the tracked changes of a context give up.</summary>
    public ReleasedValues(DbContext context)
    {
        context.ChangeTracker.CascadeChanges();
        cells =
        [
            .. context.ChangeTracker.Entries()
                .SelectMany(row => UniqueValues.GivenUpBy(row).Select(property => (IdentityOf(row), property))),
        ];
    }

    public int RowCount => cells.Select(cell => cell.Row).Distinct(sameRow).Count();

    /// <summary>Gives the tracked rows of a class placeholders for these values, which it remembers.</summary>
    public static void Release<TRow>(DbContext context, IEnumerable<ReleasedValues> changes)
    {
        var rows = RowsOf(context);
        // Two changes name a child that moves between them. It belongs to the one that is written first.
        HashSet<(EntityEntry, IProperty)> released = [];
        foreach (var change in changes)
        {
            change.stored.Clear();
            foreach (var (identity, property) in change.cells)
            {
                if (rows.GetValueOrDefault(identity) is not { Entity: TRow } row || !released.Add((row, property)))
                    continue;
                var cell = row.Property(property);
                change.stored.Add((identity, property, cell.CurrentValue));
                cell.CurrentValue = UniqueValues.PlaceholderOf(property, cell.CurrentValue, released.Count);
            }
        }
    }

    /// <summary>Gives the tracked rows their remembered values. So a mapping never sees a placeholder, and none remains
    /// in a column that it does not set.</summary>
    public void Restore(DbContext context)
    {
        var rows = RowsOf(context);
        foreach (var (identity, property, value) in stored)
            rows.GetValueOrDefault(identity)?.Property(property).CurrentValue = value;
    }

    private static Dictionary<object?[], EntityEntry> RowsOf(DbContext context) =>
        context.ChangeTracker.Entries().ToDictionary(IdentityOf, sameRow);

    /// <summary>The type and primary key, which outlast the objects of one query.</summary>
    private static object?[] IdentityOf(EntityEntry row) =>
    [
        row.Metadata.GetRootType(),
        .. row.Metadata.FindPrimaryKey()!.Properties.Select(key => row.Property(key).CurrentValue),
    ];
}
