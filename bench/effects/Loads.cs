using System.Collections.Concurrent;
using System.Diagnostics;

namespace Shop;

/// <summary>Callers inside a node.</summary>
internal sealed class Loads(EntityClient entities)
{
    private const int Callers = 64;

    private static readonly ParallelOptions parallel = new() { MaxDegreeOfParallelism = Callers };

    public Task ForEachAsync(int count, Func<int, Task> call) => Parallel.ForAsync(0, count, parallel, (number, _) => new(call(number)));

    public async Task<IDictionary<string, TResult>> ReadAllAsync<T, TResult>(Func<EntityRef<T>, Task<TResult>> read)
        where T : Entity
    {
        ConcurrentDictionary<string, TResult> all = [];
        await Parallel.ForEachAsync(entities.ListAsync<T>(), parallel, async (key, _) => all[key] = await read(entities.Get<T>(key)));
        return all;
    }

    /// <summary>Changes random items at a fixed rate, and deletes every fifth. Returns how many calls have succeeded.</summary>
    public async Task<int> ChurnAsync(int keys, int rate, int seconds)
    {
        List<Task> calls = [];
        for (var watch = Stopwatch.StartNew(); watch.Elapsed.TotalSeconds < seconds; await Task.Delay(5))
        {
            while (calls.Count < rate * Math.Min(seconds, watch.Elapsed.TotalSeconds))
            {
                var item = entities.Get<Item>($"{Random.Shared.Next(keys)}");
                calls.Add(calls.Count % 5 == 0 ? item.DeleteAsync() : item.SetAsync(Random.Shared.Next()));
            }
        }

        await Task.WhenAll(calls).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return calls.Count(call => call.IsCompletedSuccessfully);
    }

    /// <summary>Returns the calls per second of callers that each make one after another.</summary>
    public async Task<long> MeasureAsync(int keys, int seconds, Func<string, Task> call)
    {
        var watch = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => Task.Run(async () =>
        {
            var count = 0;
            for (; watch.Elapsed.TotalSeconds < seconds; count++)
                await call($"{Random.Shared.Next(keys)}");
            return count;
        })));
        return (long)(counts.Sum() / watch.Elapsed.TotalSeconds);
    }
}
