using Divvy.Entities;
using Divvy.Projections;
using Microsoft.EntityFrameworkCore;

namespace Divvy.EntityFrameworkCore;

/// <summary>Turns changes of entities into tracked changes of a context.</summary>
internal sealed class RowMapper<TState, TRow>(
    DbContext context, VersionSet versions, RowSet<TRow> rows, Action<TRow, TState> update)
    where TRow : class
{
    /// <summary>Replaces what the context tracks. Returns the changes that give existing rows a new state.</summary>
    /// <param name="changes">The changes.</param>
    /// <param name="released">The values that the rows have given up for placeholders, if any.</param>
    /// <param name="cancellationToken">Cancels the queries.</param>
    public async Task<List<EntityChange<TState>>> MapAsync(
        IReadOnlyList<EntityChange<TState>> changes, ReleasedValues? released, CancellationToken cancellationToken)
    {
        while (true)
        {
            // Where everything is loaded, the trial has no stand-ins, and its result counts.
            NavigationProbe probe = new(isTrial: true);
            var run = await RunAsync(changes, released, probe, cancellationToken).ConfigureAwait(false);
            if (probe is { HasUnloaded: true, Used.Count: 0 })
            {
                probe = new(isTrial: false);
                run = await RunAsync(changes, released, probe, cancellationToken).ConfigureAwait(false);
            }

            if (probe.Used.Count == 0)
                return await CompleteAsync(run, cancellationToken).ConfigureAwait(false);
            rows.Include(probe.Used);
        }
    }

    private static List<string> RivalsOf(NewerChange<TState> one, object id) =>
        [.. KeySpellings.RivalsOf(one.Change.Key, $"{id}")];

    private async Task<Run> RunAsync(
        IReadOnlyList<EntityChange<TState>> changes,
        ReleasedValues? released,
        NavigationProbe probe,
        CancellationToken cancellationToken)
    {
        context.ChangeTracker.Clear();
        var newer = await versions.RaiseAsync(changes, cancellationToken).ConfigureAwait(false);
        var ids = newer.ConvertAll(one => rows.IdOf(one.Change.Key));
        var existing = await rows.LoadAsync(ids, cancellationToken).ConfigureAwait(false);
        released?.Restore(context);
        // The database has returned a row with another key, so its collation takes the two for equal.
        if (newer is [{ Change.IsDeleted: false } alone] && existing.Keys.Except(ids).FirstOrDefault() is { } other)
            throw KeySpellings.SharedRow(alone.Change.Key, $"{other}");
        var rivals = newer.Zip(ids)
            .Where(one => one.Second is Guid && existing.ContainsKey(one.Second))
            .Where(one => one.First.Change.IsDeleted || !one.First.HadRow)
            .ToDictionary(one => one.First.Change.Key, one => RivalsOf(one.First, one.Second));
        var live = await versions.FindKeysAsync(rivals.Values.SelectMany(keys => keys), cancellationToken)
            .ConfigureAwait(false);
        var loaded = context.ChangeTracker.Entries().Select(one => one.Entity)
            .ToHashSet(ReferenceEqualityComparer.Instance);
        using var lazily = ChildRows.NoteQueried(context, loaded);
        List<(EntityChange<TState> Change, TRow Row)> updated = [];
        var owned = new OwnedObjects(context);
        foreach (var (one, id) in newer.Zip(ids))
        {
            var row = existing.GetValueOrDefault(id);
            if (rivals.GetValueOrDefault(one.Change.Key)?.Find(live.Contains) is not { } rival)
                Apply(one, id, row, probe, owned);
            else if (!one.Change.IsDeleted)
                throw KeySpellings.SharedRow(one.Change.Key, rival);
            if (row is not null && !one.Change.IsDeleted)
                updated.Add((one.Change, row));
        }

        return new(updated, loaded);
    }

    private async Task<List<EntityChange<TState>>> CompleteAsync(Run run, CancellationToken cancellationToken)
    {
        // The application may have turned the automatic detection off.
        context.ChangeTracker.DetectChanges();
        foreach (var (_, row) in run.Updated)
            await ChildRows.AddNewAsync(context.Entry(row), run.Loaded, cancellationToken).ConfigureAwait(false);
        UtcTimes.Apply(context);
        return run.Updated.ConvertAll(one => one.Change);
    }

    private void Apply(NewerChange<TState> one, object id, TRow? existing, NavigationProbe probe, OwnedObjects owned)
    {
        if (one.Change.IsDeleted)
        {
            if (existing is not null)
                ChildRows.RemoveWithParts(context, existing, probe);
            return;
        }

        if (existing is null)
        {
            var row = rows.Create(id);
            update(row, one.Change.State);
            // A mapper can have copied a member of the state over it.
            rows.SetKey(row, id);
            owned.Note(row);
            context.Add(row);
            return;
        }

        if (one.WasDeleted)
            SoftDeletion.Undo(context.Entry(existing), rows.Create(id));
        ChildRows.Update(context.Entry(existing), probe, () => rows.KeepKey(existing, Update));
        owned.Note(existing);

        void Update() => update(existing, one.Change.State);
    }

    /// <summary>The existing rows that have got a new state, and all objects that came from the database.</summary>
    private sealed record Run(List<(EntityChange<TState> Change, TRow Row)> Updated, HashSet<object> Loaded);
}
