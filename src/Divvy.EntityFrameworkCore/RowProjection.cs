using Divvy.Entities;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Divvy.EntityFrameworkCore;

/// <summary>Writes a batch of changes and their versions with one <c>SaveChanges</c>.</summary>
/// <remarks>The versions are read before the rows, and are concurrency tokens. So if another instance writes one of the
/// entities meanwhile, the whole batch fails and is retried.</remarks>
internal sealed class RowProjection<TState, TRow>(
    DbContext context, VersionSet versions, RowSet<TRow> rows, Action<TRow, TState> update)
    : IProjection<TState>, IProjectionOwnership
    where TRow : class
{
    private readonly RowMapper<TState, TRow> mapper = new(context, versions, rows, update);

    public async Task ApplyAsync(IReadOnlyList<EntityChange<TState>> changes, CancellationToken cancellationToken)
    {
        var updated = await mapper.MapAsync(changes, cancellationToken).ConfigureAwait(false);
        try
        {
            await context.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is DbUpdateException or InvalidOperationException)
        {
            var left = updated.Select(ToExchange).Where(one => one.Placeholders.Count > 0).ToList();
            if (left.Count < 2)
                throw;
            var strategy = context.Database.CreateExecutionStrategy();
            while (left.Count > 1)
                left = await strategy.ExecuteAsync(left, ExchangeAsync, cancellationToken).ConfigureAwait(false);
            await mapper.MapAsync(changes, cancellationToken).ConfigureAwait(false);
            await context.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    public async Task<IReadOnlyList<string>> ListKeysAsync(
        long firstHash, long lastHash, CancellationToken cancellationToken) =>
        await versions.ListKeysAsync(firstHash, lastHash, cancellationToken).ConfigureAwait(false);

    public Task<(string? Owner, long Version)> ReadOwnerAsync(CancellationToken cancellationToken) =>
        versions.ReadOwnerAsync(cancellationToken);

    public Task<bool> TryWriteOwnerAsync(
        string? expected, string owner, long version, CancellationToken cancellationToken) =>
        versions.TryWriteOwnerAsync(expected, owner, version, cancellationToken);

    private Exchange ToExchange((EntityChange<TState> Change, TRow Row) updated, int number) => new(
        updated.Change, rows.IdOf(updated.Change.Key), UniqueValues.PlaceholdersOf(context.Entry(updated.Row), number));

    /// <summary>Writes the rows that pass unique values to each other, by way of placeholders that no other transaction
    /// sees. If one is still rejected, it writes nothing, and returns the others for another attempt.</summary>
    private async Task<List<Exchange>> ExchangeAsync(List<Exchange> all, CancellationToken cancellationToken)
    {
        var transaction = await context.Database.BeginTransactionAsync(cancellationToken).ConfigureAwait(false);
        await using (transaction.ConfigureAwait(false))
        {
            await ReleaseAsync(all, cancellationToken).ConfigureAwait(false);
            List<Exchange> written = [];
            foreach (var one in all)
            {
                if (await TryWriteAsync(one, cancellationToken).ConfigureAwait(false))
                    written.Add(one);
            }

            if (written.Count < all.Count)
                return written;
            await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
            return [];
        }
    }

    private async Task ReleaseAsync(List<Exchange> all, CancellationToken cancellationToken)
    {
        context.ChangeTracker.Clear();
        var existing = await rows.LoadAsync(all.ConvertAll(one => one.Id), cancellationToken).ConfigureAwait(false);
        foreach (var one in all.Where(one => existing.ContainsKey(one.Id)))
        {
            foreach (var (property, placeholder) in one.Placeholders)
                context.Entry(existing[one.Id]).Property(property).CurrentValue = placeholder;
        }

        await context.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>False: the row still has its placeholders. In a transaction, each save has its own savepoint.</summary>
    private async Task<bool> TryWriteAsync(Exchange one, CancellationToken cancellationToken)
    {
        try
        {
            var updated = await mapper.MapAsync([one.Change], cancellationToken).ConfigureAwait(false);
            await context.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
            return updated.Count > 0;
        }
        catch (DbUpdateException)
        {
            return false;
        }
    }

    /// <summary>A change that gives up unique values of the row with this primary key.</summary>
    private sealed record Exchange(EntityChange<TState> Change, object Id, Dictionary<IProperty, object?> Placeholders);
}
