using Divvy.Entities;
using Microsoft.EntityFrameworkCore;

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
        IdleTransactionLimit.ApplyTo(context);
        var updated = await mapper.MapAsync(changes, released: null, cancellationToken).ConfigureAwait(false);
        try
        {
            await context.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is DbUpdateException or InvalidOperationException)
        {
            var left = await FindExchangesAsync(updated, cancellationToken).ConfigureAwait(false);
            if (!CanExchange(left))
                throw;
            var strategy = context.Database.CreateExecutionStrategy();
            while (CanExchange(left))
                left = await strategy.ExecuteAsync(left, ExchangeAsync, cancellationToken).ConfigureAwait(false);
            await mapper.MapAsync(changes, released: null, cancellationToken).ConfigureAwait(false);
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

    private static bool CanExchange(List<Exchange> all) => all.Sum(one => one.Values.RowCount) > 1;

    /// <summary>Maps each change alone, which tells whose children the modified and deleted rows are.</summary>
    private async Task<List<Exchange>> FindExchangesAsync(
        List<EntityChange<TState>> updated, CancellationToken cancellationToken)
    {
        List<Exchange> all = [];
        foreach (var change in new ReleasedValues(context).RowCount > 1 ? updated : [])
        {
            await mapper.MapAsync([change], released: null, cancellationToken).ConfigureAwait(false);
            all.Add(new(change, new(context)));
        }

        return all.FindAll(one => one.Values.RowCount > 0);
    }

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

    /// <summary>If a constraint of the children rejects their placeholders, those of the rows may be enough.</summary>
    private async Task ReleaseAsync(List<Exchange> all, CancellationToken cancellationToken)
    {
        try
        {
            await ReleaseAsync<object>(all, cancellationToken).ConfigureAwait(false);
        }
        catch (DbUpdateException)
        {
            await ReleaseAsync<TRow>(all, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task ReleaseAsync<TReleased>(List<Exchange> all, CancellationToken cancellationToken)
    {
        context.ChangeTracker.Clear();
        await rows.LoadAsync(all.ConvertAll(one => rows.IdOf(one.Change.Key)), cancellationToken).ConfigureAwait(false);
        ReleasedValues.Release<TReleased>(context, all.Select(one => one.Values));
        UtcTimes.Apply(context);
        await context.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>False: the row still has its placeholders. In a transaction, each save has its own savepoint.</summary>
    private async Task<bool> TryWriteAsync(Exchange one, CancellationToken cancellationToken)
    {
        try
        {
            var updated = await mapper.MapAsync([one.Change], one.Values, cancellationToken).ConfigureAwait(false);
            await context.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
            return updated.Count > 0;
        }
        catch (DbUpdateException)
        {
            return false;
        }
    }

    /// <summary>A change that gives up unique values.</summary>
    private sealed record Exchange(EntityChange<TState> Change, ReleasedValues Values);
}
