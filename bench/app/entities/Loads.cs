using System.Diagnostics;
using System.Diagnostics.Metrics;
using Divvy.Core.Hosting;
using Divvy.Core.Keys;

internal static class Loads
{
    /// <summary>Has 64 callers make transfers among 1,000 accounts, and returns their number.</summary>
    public static async Task<int> TransferAsync(EntityClient entities, int seconds)
    {
        var watch = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, 64).Select(_ => Task.Run(async () =>
        {
            var count = 0;
            for (; watch.Elapsed.TotalSeconds < seconds; count++)
                await entities.Get<Account>($"account-{Random.Shared.Next(1000)}").TransferAsync($"account-{Random.Shared.Next(1000)}");
            return count;
        })));
        return counts.Sum();
    }

    /// <summary>Sets one timer on each of some entities. Timer number N is due N milliseconds after a Unix time.</summary>
    public static Task SetTimersAsync(EntityClient entities, string prefix, int first, int count, long startMs) => Parallel.ForAsync(
        first, first + count, new ParallelOptions { MaxDegreeOfParallelism = 256 }, async (number, token) =>
            await entities.Get<Alarm>($"{prefix}-{number}").SetAsync(DateTimeOffset.FromUnixTimeMilliseconds(startMs + number), token));

    /// <summary>Stores those of some keys that this node owns, and returns their number. They expire at a Unix time, if it is given.</summary>
    public static async Task<int> FillAsync(ShardStore store, ShardHost host, string prefix, int count, int bytes, long? expiresMs)
    {
        var owned = host.Shards.Where(shard => shard.Held == HeldState.Added).Select(shard => shard.Shard).ToHashSet();
        var keys = Enumerable.Range(0, count).Select(number => $"{prefix}-{number}")
            .Where(key => host.FindShard(KeyHash.Of(key)) is { } shard && owned.Contains(shard));
        var stored = 0;
        await Parallel.ForEachAsync(keys, new ParallelOptions { MaxDegreeOfParallelism = 512 }, async (key, token) =>
        {
            var life = expiresMs is { } ms ? DateTimeOffset.FromUnixTimeMilliseconds(ms) - DateTimeOffset.UtcNow : (TimeSpan?)null;
            await store.SetAsync(key, new string('x', bytes), life, token);
            Interlocked.Increment(ref stored);
        });
        return stored;
    }

    /// <summary>The size of this node's store member; 0 in a release without that metric.</summary>
    public static double StoreBytes()
    {
        var bytes = 0.0;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "divvy.store.used_bytes")
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, value, _, _) => bytes = value);
        listener.SetMeasurementEventCallback<double>((_, value, _, _) => bytes = value);
        listener.Start();
        listener.RecordObservableInstruments();
        return bytes;
    }
}
