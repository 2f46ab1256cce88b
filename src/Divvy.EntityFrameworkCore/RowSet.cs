using System.Globalization;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Divvy.EntityFrameworkCore;

/// <summary>Finds and creates the rows of a table by the keys of entities.</summary>
internal sealed class RowSet<TRow>
    where TRow : class
{
    private static readonly Type[] keyTypes = [typeof(string), typeof(Guid), typeof(int), typeof(long)];

    private readonly DbContext context;
    private readonly IQueryable<TRow> rows;
    private readonly IProperty key;

    /// <exception cref="InvalidOperationException">The table has no suitable primary key.</exception>
    public RowSet(DbContext context, IQueryable<TRow> rows)
    {
        this.context = context;
        // A filter, such as one for the current tenant, would hide rows that exist.
        this.rows = rows.IgnoreQueryFilters().AsTracking();
        var type = context.Model.FindEntityType(typeof(TRow));
        key = type?.FindPrimaryKey()?.Properties is [var only] && keyTypes.Contains(only.ClrType)
            ? only
            : throw new InvalidOperationException(
                $"{typeof(TRow).Name} needs a primary key of one string, Guid, int or long to be a projection.");
    }

    /// <summary>The primary key of an entity's row.</summary>
    /// <exception cref="FormatException">The entity's key is not of that type.</exception>
    public object IdOf(string entityKey)
    {
        var id = key.ClrType == typeof(Guid)
            ? Guid.Parse(entityKey)
            : Convert.ChangeType(entityKey, key.ClrType, CultureInfo.InvariantCulture);
        if (id is int or long && Convert.ToString(id, CultureInfo.InvariantCulture) != entityKey)
            throw new FormatException($"The key '{entityKey}' would share its row with the key '{id}'.");
        // Entity Framework would take it for unset, and generate another one.
        if (key.ValueGenerated != ValueGenerated.Never && id.Equals(key.Sentinel))
            throw new FormatException($"The key '{entityKey}' needs ValueGeneratedNever() on {key.Name}.");
        return id;
    }

    /// <summary>The rows that exist, by their primary keys.</summary>
    public async Task<Dictionary<object, TRow>> LoadAsync(IEnumerable<object> ids, CancellationToken cancellationToken)
    {
        var query = ids.FirstOrDefault() switch
        {
            Guid => WithIds<Guid>(ids),
            int => WithIds<int>(ids),
            long => WithIds<long>(ids),
            string => WithIds<string>(ids),
            _ => null,
        };
        var found = query is null ? [] : await query.ToListAsync(cancellationToken).ConfigureAwait(false);
        return found.ToDictionary(row => context.Entry(row).Property(key).CurrentValue!);
    }

    /// <summary>Creates a row that has its primary key, and is not tracked yet.</summary>
    public TRow Create(object id)
    {
        var row = (TRow)Activator.CreateInstance(typeof(TRow), nonPublic: true)!;
        context.Entry(row).Property(key).CurrentValue = id;
        return row;
    }

    private IQueryable<TRow> WithIds<TId>(IEnumerable<object> ids)
    {
        var wanted = ids.Cast<TId>().ToList();
        var name = key.Name;
        return rows.Where(row => wanted.Contains(EF.Property<TId>(row, name)));
    }
}
