using System.Diagnostics;

namespace Shop;

/// <summary>Callers in a node that each make one call after another.</summary>
internal static class TurnLoad
{
    private const int Callers = 64;

    /// <summary>Few enough for one transaction, so that messages are not bundled.</summary>
    private const int ItemsPerEntity = 80;

    /// <summary>Stores effects, timers or messages, with one turn on each of as many entities as they need.</summary>
    public static Task FillAsync(EntityClient entities, string kind, int count) => Parallel.ForEachAsync(
        Enumerable.Range(0, count).Chunk(ItemsPerEntity),
        new ParallelOptions { MaxDegreeOfParallelism = Callers },
        async (items, token) => await entities.Get<Worker>($"from-{items[0]}").StartAsync(kind, items.Length, token));

    /// <summary>Returns the number of calls, and the seconds that they took.</summary>
    public static async Task<double[]> RunAsync(EntityClient entities, string kind, int keys, int seconds)
    {
        string[] names = [.. Enumerable.Range(0, keys).Select(key => $"key-{key}")];
        if (kind == "reads")
            await Task.WhenAll(names.Select(name => entities.Get<Cart>(name).FillAsync()));
        Func<string, Task> call = kind switch
        {
            "writes" => key => entities.Get<Counter>(key).AddAsync(),
            "reads" => key => entities.Get<Cart>(key).CountAsync(),
            "transfers" => key => entities.Get<Order>(key).TransferAsync(),
            "effects" or "timers" or "messages" => key => entities.Get<Worker>(key).StartAsync(kind, 1),
#if !VERSION_0_2
            "prices" => key => entities.Get<EuroProduct>(key).RaiseAsync(),
#endif
            _ => key => entities.Get<Order>(key).RelayAsync(),
        };
        var watch = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => Task.Run(async () =>
        {
            var count = 0;
            for (; watch.Elapsed.TotalSeconds < seconds; count++)
                await call(names[Random.Shared.Next(keys)]);
            return count;
        })));
        return [counts.Sum(), watch.Elapsed.TotalSeconds];
    }
}
