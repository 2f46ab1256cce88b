using Divvy.Client.Hosting;
using Microsoft.Extensions.Caching.Memory;

namespace DocumentCache;

/// <summary>Only a key's owner writes it, so the owner's cache needs no invalidation. Entries are keyed by
/// generation: those from an earlier ownership of the shard are never read again.</summary>
internal sealed class CachedDocuments(DocumentTable table) : IShardHandler, IDisposable
{
    private const int EntryBytes = 256;

    /// <summary>Limits staleness when PostgreSQL commits a write after its connection was lost.</summary>
    private static readonly TimeSpan lifetime = TimeSpan.FromMinutes(5);

    private readonly MemoryCache cache = new(new MemoryCacheOptions { SizeLimit = 256 << 20 });
    private readonly SemaphoreSlim[] locks = [.. Enumerable.Range(0, 256).Select(_ => new SemaphoreSlim(1))];

    public async ValueTask AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken)
    {
        if (!await table.ClaimAsync(shard, cancellationToken))
            throw new InvalidOperationException($"The table 'fences' has a later owner than {shard}.");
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

    /// <summary>Returns false, and writes nothing, if the shard has a later owner.</summary>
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
