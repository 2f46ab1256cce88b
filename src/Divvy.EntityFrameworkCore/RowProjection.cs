using System.Security.Cryptography;
using System.Text;
using Divvy.Entities;
using Microsoft.EntityFrameworkCore;

namespace Divvy.EntityFrameworkCore;

/// <summary>Writes a batch of changes and their versions with one <c>SaveChanges</c>.</summary>
/// <remarks>The versions are read before the rows, and are concurrency tokens. So if another instance writes one of the
/// entities meanwhile, the whole batch fails and is retried.</remarks>
internal sealed class RowProjection<TState, TRow> : IProjection<TState>
    where TRow : class
{
    private const int GuidBytes = 16;

    private readonly string name;
    private readonly DbContext context;
    private readonly RowSet<TRow> rows;
    private readonly Action<TRow, TState> update;

    /// <exception cref="InvalidOperationException">The model lacks the table of versions.</exception>
    public RowProjection(string name, DbContext context, RowSet<TRow> rows, Action<TRow, TState> update)
    {
        this.name = name;
        this.context = context;
        this.rows = rows;
        this.update = update;
        if (context.Model.FindEntityType(typeof(ProjectionVersion)) is null)
        {
            throw new InvalidOperationException(
                $"Call modelBuilder.AddProjectionVersions() in OnModelCreating of {context.GetType().Name}, and add a"
                    + " migration.");
        }
    }

    private IQueryable<ProjectionVersion> Versions
    {
        get
        {
            var projection = name;
            return context.Set<ProjectionVersion>().IgnoreQueryFilters().Where(one => one.Projection == projection);
        }
    }

    public async Task ApplyAsync(IReadOnlyList<EntityChange<TState>> changes, CancellationToken cancellationToken)
    {
        var newer = await RaiseVersionsAsync(changes, cancellationToken).ConfigureAwait(false);
        var ids = newer.ConvertAll(change => rows.IdOf(change.Key));
        var existing = await rows.LoadAsync(ids, cancellationToken).ConfigureAwait(false);
        foreach (var (change, id) in newer.Zip(ids))
            Apply(change, id, existing.GetValueOrDefault(id));
        // The application may have turned the automatic detection off.
        context.ChangeTracker.DetectChanges();
        await context.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
    }

    public async Task<IReadOnlyList<string>> ListKeysAsync(
        long firstHash, long lastHash, CancellationToken cancellationToken) =>
        await Versions.Where(one => one.Hash >= firstHash && one.Hash <= lastHash && one.Key != null)
            .Select(one => one.Key!).ToListAsync(cancellationToken).ConfigureAwait(false);

    private static Guid DigestOf(string key) => new(SHA256.HashData(Encoding.UTF8.GetBytes(key)).AsSpan(0, GuidBytes));

    /// <summary>Returns the changes that are newer than what the table has.</summary>
    private async Task<List<EntityChange<TState>>> RaiseVersionsAsync(
        IReadOnlyList<EntityChange<TState>> changes, CancellationToken cancellationToken)
    {
        var hashes = changes.Select(change => change.Hash).ToList();
        var stored = await Versions.AsTracking().Where(one => hashes.Contains(one.Hash))
            .ToDictionaryAsync(one => one.Digest, cancellationToken).ConfigureAwait(false);
        List<EntityChange<TState>> newer = [];
        foreach (var change in changes)
        {
            var digest = DigestOf(change.Key);
            if (!stored.TryGetValue(digest, out var version))
            {
                version = new() { Projection = name, Hash = change.Hash, Digest = digest };
                context.Add(version);
            }

            if (version.Version >= change.Version)
                continue;
            version.Version = change.Version;
            version.Key = change.IsDeleted ? null : change.Key;
            newer.Add(change);
        }

        return newer;
    }

    private void Apply(EntityChange<TState> change, object id, TRow? existing)
    {
        if (change.IsDeleted)
        {
            if (existing is not null)
                context.Remove(existing);
            return;
        }

        var row = existing ?? rows.Create(id);
        update(row, change.State);
        if (existing is null)
            context.Add(row);
    }
}
