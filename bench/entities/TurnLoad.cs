using System.Diagnostics;

namespace Shop;

/// <summary>Callers in a node that each make one call after another.</summary>
internal static class TurnLoad
{
    private const int Callers = 64;

    /// <summary>Returns the calls per second.</summary>
    public static async Task<long> RunAsync(EntityClient entities, string kind, int keys, int seconds)
    {
        string[] names = [.. Enumerable.Range(0, keys).Select(key => $"key-{key}")];
        if (kind == "reads")
            await Task.WhenAll(names.Select(name => entities.Get<Cart>(name).FillAsync()));
        Func<string, Task> call = kind switch
        {
            "writes" => key => entities.Get<Counter>(key).AddAsync(),
            "reads" => key => entities.Get<Cart>(key).CountAsync(),
            "transfers" => key => entities.Get<Order>(key).TransferAsync(),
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
        return (long)(counts.Sum() / watch.Elapsed.TotalSeconds);
    }
}
