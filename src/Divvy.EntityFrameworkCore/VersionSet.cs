using System.Security.Cryptography;
using System.Text;
using Divvy.Entities;
using Divvy.Projections;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Divvy.EntityFrameworkCore;

/// <summary>The <see cref="ProjectionVersion"/>s of one projection. Its owner is one more of them, under a name that no
/// projection can have, so a model of version 0.3.0 needs no migration.</summary>
internal sealed class VersionSet(string name, DbContext context)
{
    private const int GuidBytes = 16;

    private readonly IEntityType type = context.Model.FindEntityType(typeof(ProjectionVersion))
        ?? throw new InvalidOperationException(
            $"Call modelBuilder.AddProjectionVersions() in OnModelCreating of {context.GetType().Name}, and add a"
                + " migration.");

    private string OwnerName => $"{name}#owner";

    public Task<List<string>> ListKeysAsync(long firstHash, long lastHash, CancellationToken cancellationToken) =>
        Of(name).Where(one => one.Hash >= firstHash && one.Hash <= lastHash && one.Key != null)
            .Select(one => one.Key!).ToListAsync(cancellationToken);

    /// <summary>Those of the keys that have written a row.</summary>
    public async Task<List<string>> FindKeysAsync(IEnumerable<string> keys, CancellationToken cancellationToken)
    {
        var hashes = keys.Select(KeySpellings.HashOf).ToList();
        var found = Of(name).Where(one => hashes.Contains(one.Hash) && one.Key != null).Select(one => one.Key!);
        return hashes.Count == 0 ? [] : await found.ToListAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Tracks the new versions, and returns the changes that are newer than what the table has.</summary>
    public async Task<List<NewerChange<TState>>> RaiseAsync<TState>(
        IReadOnlyList<EntityChange<TState>> changes, CancellationToken cancellationToken)
    {
        var hashes = changes.Select(change => change.Hash).ToList();
        var stored = await Of(name).AsTracking().Where(one => hashes.Contains(one.Hash))
            .ToDictionaryAsync(one => one.Digest, cancellationToken).ConfigureAwait(false);
        List<NewerChange<TState>> newer = [];
        foreach (var change in changes)
        {
            var digest = new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(change.Key)).AsSpan(0, GuidBytes));
            var known = stored.GetValueOrDefault(digest);
            if (known?.Version >= change.Version)
                continue;
            newer.Add(new(change, HadRow: known?.Key is not null, WasDeleted: known is { Key: null }));
            var version = known ?? Add(name, change.Hash, digest);
            version.Version = change.Version;
            version.Key = change.IsDeleted ? null : change.Key;
        }

        return newer;
    }

    public async Task<(string? Owner, long Version)> ReadOwnerAsync(CancellationToken cancellationToken)
    {
        var owners = Of(OwnerName).AsNoTracking();
        if (await owners.SingleOrDefaultAsync(cancellationToken).ConfigureAwait(false) is { } owner)
            return (owner.Key, owner.Version);
        var highest = await Of(name).MaxAsync(one => (long?)one.Version, cancellationToken).ConfigureAwait(false);
        // Another instance may have recorded the owner and written those rows meanwhile.
        var recent = await owners.SingleOrDefaultAsync(cancellationToken).ConfigureAwait(false);
        return (recent?.Key, recent?.Version ?? highest ?? 0);
    }

    public async Task<bool> TryWriteOwnerAsync(
        string? expected, string owner, long version, CancellationToken cancellationToken)
    {
        if (expected is null)
            return await TryAddOwnerAsync(owner, version, cancellationToken).ConfigureAwait(false);
        var changed = await Of(OwnerName).Where(one => one.Key == expected).ExecuteUpdateAsync(
            set => set.SetProperty(one => one.Key, owner)
                .SetProperty(one => one.Version, one => one.Version > version ? one.Version : version),
            cancellationToken).ConfigureAwait(false);
        return changed > 0;
    }

    private async Task<bool> TryAddOwnerAsync(string owner, long version, CancellationToken cancellationToken)
    {
        var record = Add(OwnerName, 0, Guid.Empty);
        record.Key = owner;
        record.Version = version;
        try
        {
            await context.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (DbUpdateException)
        {
            if (await Of(OwnerName).AnyAsync(cancellationToken).ConfigureAwait(false))
                return false;
            throw;
        }
    }

    private IQueryable<ProjectionVersion> Of(string projection) =>
        context.Set<ProjectionVersion>().IgnoreQueryFilters().Where(one => one.Projection == projection);

    private ProjectionVersion Add(string projection, long hash, Guid digest)
    {
        var version = (ProjectionVersion)RowFactory.Create(context, type);
        version.Projection = projection;
        version.Hash = hash;
        version.Digest = digest;
        context.Add(version);
        return version;
    }
}
