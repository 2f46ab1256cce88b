using Divvy.Entities;

namespace Divvy.PostgreSql.Projections;

/// <summary>Makes rows of states, and writes them to a table.</summary>
/// <param name="table">The table.</param>
/// <param name="map">Returns the values of the properties of an entity's row.</param>
internal sealed class TableProjection<TState>(ProjectedTable table, Func<string, TState, object?[]> map)
    : IProjection<TState>, IProjectionOwnership
{
    public Task ApplyAsync(IReadOnlyList<EntityChange<TState>> changes, CancellationToken cancellationToken)
    {
        var rows = changes.Select(
            one => new ProjectedRow(one.Key, one.Hash, one.Version, one.IsDeleted ? null : map(one.Key, one.State)));
        return table.WriteAsync([.. rows], cancellationToken);
    }

    public Task<IReadOnlyList<string>> ListKeysAsync(
        long firstHash, long lastHash, CancellationToken cancellationToken) =>
        table.ListKeysAsync(firstHash, lastHash, cancellationToken);

    public Task<(string? Owner, long Version)> ReadOwnerAsync(CancellationToken cancellationToken) =>
        table.ReadOwnerAsync(cancellationToken);

    public Task<bool> TryWriteOwnerAsync(
        string? expected, string owner, long version, CancellationToken cancellationToken) =>
        table.TryWriteOwnerAsync(expected, owner, version, cancellationToken);
}
