using Divvy.Client.Hosting;
using Microsoft.Extensions.Caching.Memory;

namespace DocumentCache;

/// <summary>Only a key's owner writes it, so nobody has to tell the owner's cache of changes. Entries are kept by
/// generation: those of a shard that has been away are never found again.</summary>
internal sealed class CachedDocuments(DocumentTable table) : IShardHandler, IDisposable
{
    private const int EntryBytes = 256;

    /// <summary>Bounds how long a write stays unseen that PostgreSQL carries out after its connection broke.</summary>
    private static readonly TimeSpan lifetime = TimeSpan.FromMinutes(5);

    private readonly MemoryCache cache = new(new MemoryCacheOptions { SizeLimit = 256 << 20 });
    private readonly SemaphoreSlim[] locks = [.. Enumerable.Range(0, 256).Select(_ => new SemaphoreSlim(1))];

    public async ValueTask AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken)
    {
        if (!await table.ClaimAsync(shard, cancellationToken))
            throw new InvalidOperationException($"The table 'fences' knows a later owner than {shard}.");
    }

    public async Task<string?> ReadAsync(ShardContext shard, string key) =>
        cache.TryGetValue((shard.Generation, key), out string? known)
            ? known
            : await AloneAsync(key, () => cache.GetOrCreateAsync((shard.Generation, key), async entry =>
            {
                var body = await table.ReadAsync(key);
                entry.SetSize(EntryBytes + (sizeof(char) * (key.Length + (body?.Length ?? 0))));
                entry.SetAbsoluteExpiration(lifetime);
                return body;
            }));

    /// <summary>False: the shard has a later owner, and nothing was written.</summary>
    public Task<bool> WriteAsync(ShardContext shard, string key, string body) => AloneAsync(key, () =>
    {
        cache.Remove((shard.Generation, key));
        return table.WriteAsync(shard, key, body);
    });

    public void Dispose() => cache.Dispose();

    /// <summary>Otherwise a slow read could put back what a write has just replaced.</summary>
    private async Task<T> AloneAsync<T>(string key, Func<Task<T>> work)
    {
        var gate = locks[(uint)key.GetHashCode() % locks.Length];
        await gate.WaitAsync();
        try
        {
            return await work();
        }
        finally
        {
            gate.Release();
        }
    }
}
