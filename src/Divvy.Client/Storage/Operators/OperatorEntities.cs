using Divvy.Rpc.Sharding;
using Divvy.StorageFormats;
using Action = Divvy.Rpc.Sharding.OperatorWork.Types.Action;

namespace Divvy.Client.Storage;

/// <summary>What an operator reads and changes of the entities in one shard. Failures throw
/// <see cref="ShardStoreException"/>.</summary>
internal sealed class OperatorEntities(OpenShard shard)
{
    /// <summary>How many timers, messages, effects or events of one entity are shown.</summary>
    private const int MaxOfKind = 1_000;

    private const int MaxShownBytes = 16 << 20;

    /// <summary>A request that has found nothing for this long returns a cursor.</summary>
    private static readonly TimeSpan searchFor = TimeSpan.FromSeconds(1);

    /// <summary>The values of a key that operators see, and how many of them exceed the limits.</summary>
    public ValueTask<(List<StateEntry> Shown, int Omitted)> ReadAsync(string key, CancellationToken cancel) =>
        shard.UseAsync(key, key, Read, cancel);

    public static bool Matches(WorkFilter filter, StateKey key, ReadOnlyMemory<byte> bytes) =>
        WorkItem.Of(key.Name, bytes.Span) is { } item && filter.Matches(item);

    /// <summary>Finds the next page of matching work, and retries or drops it if the order says so.</summary>
    public async Task<(StatePage Page, OperatorResponse Counts)> WorkAsync(OperatorWork order)
    {
        var filter = new WorkFilter(order.State, order.Class, order.Method, order.Cause, order.UntilMs);
        if (order.Action != Action.List && filter.State != WorkGroup.Parked)
            throw new ArgumentException("only parked work can be retried or dropped");
        var page = await FindAsync(filter, order.From).ConfigureAwait(false);
        var found = page.Entries.Select(entry => entry.Key);
        var change = order.Action switch
        {
            Action.List => Task.FromResult(new OperatorResponse { Outcome = OperatorOutcome.Done }),
            Action.Retry => RetryAsync(found),
            Action.Drop => new OperatorDrops(shard, WorkInput.Discard).DropAsync(found, filter),
            Action.DropWithHandler => new OperatorDrops(shard, WorkInput.Drop, order.Command).DropAsync(found, filter),
            _ => throw new ArgumentException("it does not know this action and needs an upgrade"),
        };
        return (page, await change.ConfigureAwait(false));
    }

    private static (List<StateEntry>, int) Read(OpenShard shard, string key)
    {
        List<StateEntry> shown = [];
        Dictionary<(string?, ValueKind?), int> counts = [];
        var bytes = 0L;
        var omitted = 0;
        using var view = shard.View();
        foreach (var (name, value) in view.From(key, "").Where(one => EntityItem.IsShown(one.Key.Name)))
        {
            var parts = ValueNames.Parse(name.Name);
            var kind = (parts?.Type, parts?.Kind);
            counts[kind] = counts.GetValueOrDefault(kind) + 1;
            if (counts[kind] > MaxOfKind || bytes >= MaxShownBytes)
            {
                omitted++;
                continue;
            }

            shown.Add(EntryCodec.ToEntry(name, value));
            bytes += value.Memory.Length;
        }

        return (shown, omitted);
    }

    private async Task<StatePage> FindAsync(WorkFilter filter, string from)
    {
        var start = shard.Time.GetTimestamp();
        while (true)
        {
            var page = await shard.FindWorkAsync(from).ConfigureAwait(false);
            var found = page.Entries.Where(one => Matches(filter, one.Key, one.Value.GetValueOrDefault())).ToList();
            if (found.Count > 0 || page.Next is "" || shard.Time.GetElapsedTime(start) >= searchFor)
                return page with { Entries = found };
            from = page.Next;
        }
    }

    private async Task<OperatorResponse> RetryAsync(IEnumerable<StateKey> parked)
    {
        var areRetried = await Task.WhenAll(parked.Select(RetryAsync)).ConfigureAwait(false);
        return new() { Outcome = OperatorOutcome.Done, Changed = areRetried.Count(isRetried => isRetried) };
    }

    private Task<bool> RetryAsync(StateKey parked) => shard.TransactAsync(
        parked.Key,
        transaction =>
        {
            transaction.IsOfOperator = true;
            var work = new WorkValues(transaction, ValueNames.Parse(parked.Name)!.Value.Type, parked.Key);
            return transaction.Find(parked) is { } stored && Matches(new(WorkGroup.Parked), parked, stored.Memory)
                && work.Apply(parked, WorkInput.Retry);
        },
        CancellationToken.None);
}
