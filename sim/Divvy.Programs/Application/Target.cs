using Divvy.Entities;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Application;

/// <summary>Reaches an interpreter of either class. The key decides which.</summary>
internal readonly struct Target(EntityClient client, string key)
{
    private bool Expires => Expiring.Has(key);

    private EntityRef<Lasting> AsLasting => client.Get<Lasting>(key);

    private EntityRef<Expiring> AsExpiring => client.Get<Expiring>(key);

    public Task<long> CallAsync(Job job) => Expires ? AsExpiring.CallAsync(job) : AsLasting.CallAsync(job);

    public Task<long> CallAsync(Job job, string idempotencyKey) => Expires
        ? AsExpiring.WithIdempotencyKey(idempotencyKey).CallAsync(job)
        : AsLasting.WithIdempotencyKey(idempotencyKey).CallAsync(job);

    public Task<Reading> ReadAsync(int padding) => Expires ? AsExpiring.ReadAsync(padding) : AsLasting.ReadAsync(padding);

    public Task<Reading> PeekAsync(string input, int padding) => Expires ? AsExpiring.PeekAsync(input, padding) : AsLasting.PeekAsync(input, padding);

#if FORMER_RELEASE
    public Task<Reading?> WaitAsync(long head, TimeSpan timeout) => throw new NotSupportedException($"{key} cannot be waited for.");
#else
    public Task<Reading?> WaitAsync(long head, TimeSpan timeout) =>
        Expires ? AsExpiring.WaitForLaterAsync(head, timeout) : AsLasting.WaitForLaterAsync(head, timeout);
#endif

    public Task<bool> ExistsAsync() => Expires ? client.ExistsAsync(AsExpiring) : client.ExistsAsync(AsLasting);

    public Task<bool> IsListedAsync(int pageSize) => Expires ? IsListedAsync(AsExpiring, pageSize) : IsListedAsync(AsLasting, pageSize);

    public Task SyncAsync() => Expires ? AsExpiring.WaitForProjectionsAsync() : AsLasting.WaitForProjectionsAsync();

    public IAsyncEnumerable<EntityEvent<string>> ReadEventsAsync(long after, CancellationToken token) =>
        Expires ? AsExpiring.ReadEventsAsync(after, token) : AsLasting.ReadEventsAsync(after, token);

    public Task DeliverAsync(Job job) =>
        Expires ? DeliverAsync<Expiring>(job, to => to.Receive(job)) : DeliverAsync<Lasting>(job, to => to.Receive(job));

    public Task EraseAsync() =>
        Task.WhenAll(Expires ? AsExpiring.EraseAsync() : AsLasting.EraseAsync(), client.Get<Witness>(key).EraseAsync());

    private Task<int> DeliverAsync<T>(Job job, Action<EntitySender<T>> deliver)
        where T : Interpreter
    {
        var batch = client.CreateBatch<T>(source: job.Path);
        batch.Add(key, new(1), deliver);
        return batch.DeliverAsync();
    }

    private async Task<bool> IsListedAsync<T>(EntityRef<T> entity, int pageSize)
        where T : Interpreter
    {
        if (pageSize == 0)
            return await client.ListAsync<T>().ContainsAsync(entity.Key);
        var page = await client.ListPageAsync<T>(null, pageSize);
        while (!page.Keys.Contains(entity.Key) && page.Next is not null)
            page = await client.ListPageAsync<T>(page.Next, pageSize);
        return page.Keys.Contains(entity.Key);
    }
}
