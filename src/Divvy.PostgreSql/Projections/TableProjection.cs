using Divvy.Entities;

namespace Divvy.PostgreSql.Projections;

/// <summary>Makes rows of states, and writes them to a table.</summary>
/// <param name="table">The table.</param>
/// <param name="toJson">Returns the properties of an entity's row as a JSON object.</param>
internal sealed class TableProjection<TState>(ProjectedTable table, Func<string, TState, string> toJson)
    : IProjection<TState>
{
    public Task ApplyAsync(IReadOnlyList<EntityChange<TState>> changes, CancellationToken cancellationToken)
    {
        var rows = changes.Select(
            one => new ProjectedRow(one.Key, one.Hash, one.Version, one.IsDeleted ? null : toJson(one.Key, one.State)));
        return table.WriteAsync([.. rows], cancellationToken);
    }

    public Task<IReadOnlyList<string>> ListKeysAsync(
        long firstHash, long lastHash, CancellationToken cancellationToken) =>
        table.ListKeysAsync(firstHash, lastHash, cancellationToken);
}
