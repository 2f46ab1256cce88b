using System.Text.Json;
using Divvy.Access.Roles;
using Divvy.Client.Etcd;

namespace Divvy.Access.Audit;

/// <summary>The newest entries of all servers, in the store under a prefix. Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AuditStore(IEtcdClient store, string prefix)
{
    private const int TrimEach = 100;
    private const int PageSize = 250;

    private long written;

    /// <summary>The number of entries kept. Default: 10,000.</summary>
    public int Kept { get; init; } = 10_000;

    /// <summary>The newest of those in the namespaces that a caller operates, or in one of them, newest first.
    /// </summary>
    /// <exception cref="EtcdException">The store does not respond.</exception>
    public async Task<IReadOnlyList<AuditEntry>> ReadAsync(
        Caller caller, string? space, int limit, CancellationToken cancellationToken)
    {
        var (found, range) = (new List<AuditEntry>(), EtcdRange.Prefix(prefix));
        while (true)
        {
            var page = await store.GetAsync(range, new() { Limit = PageSize, Descending = true }, cancellationToken)
                .ConfigureAwait(false);
            found.AddRange(page.Items.Select(Decode).OfType<AuditEntry>().Where(entry =>
                (space is null || entry.Namespace == space) && caller.May(AccessRole.Operate, entry.Namespace)));
            if (!page.More || found.Count >= limit)
                return [.. found.Take(limit)];
            range = EtcdRange.Between(prefix, page.Items[^1].Key);
        }
    }

    /// <exception cref="EtcdException">The store does not respond.</exception>
    public async Task AddAsync(AuditEntry entry, CancellationToken cancellationToken)
    {
        var number = Interlocked.Increment(ref written);
        var key = $"{prefix}{entry.Time.UtcTicks:d20}-{entry.Server}-{number:d10}";
        var json = JsonSerializer.SerializeToUtf8Bytes(entry, AuditJson.Default.AuditEntry);
        await store.PutAsync(key, json, 0, cancellationToken).ConfigureAwait(false);
        if (number % TrimEach != 1)
            return;
        var oldest = await store
            .GetAsync(EtcdRange.Prefix(prefix), new() { KeysOnly = true, Limit = 10 * TrimEach }, cancellationToken)
            .ConfigureAwait(false);
        if (Math.Min(oldest.Count - Kept, oldest.Items.Count - 1) is > 0 and var excess)
        {
            await store.DeleteAsync(EtcdRange.Between(prefix, oldest.Items[(int)excess].Key), false, cancellationToken)
                .ConfigureAwait(false);
        }
    }

    private static AuditEntry? Decode(Kv stored)
    {
        try
        {
            return JsonSerializer.Deserialize(stored.Value.Span, AuditJson.Default.AuditEntry);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
