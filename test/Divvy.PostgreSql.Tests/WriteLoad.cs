using System.Collections.Concurrent;
using Divvy.Client.Storage;
using Divvy.TestKit;

namespace Divvy.PostgreSql.Tests;

/// <summary>Inserts, updates and deletes values without a break, and remembers what was acknowledged.</summary>
internal sealed class WriteLoad : IAsyncDisposable
{
    public const string Query = "SELECT key, value FROM divvy.state WHERE key LIKE 'load %' ORDER BY key";

    private readonly ConcurrentDictionary<string, int> values = [];
    private readonly Task running;
    private volatile bool stops;
    private int writes;

    public WriteLoad(ShardStore store) => running = Task.WhenAll(Enumerable.Range(0, 4).Select(writer => RunAsync(store, writer)));

    public Task UntilMoreAsync()
    {
        var target = Volatile.Read(ref writes) + 200;
        return Eventually.Until(() => Volatile.Read(ref writes) >= target || running.IsCompleted, "more writes");
    }

    /// <summary>Fails if a write has failed. Returns what <see cref="Query"/> must print.</summary>
    public async Task<string> StopAsync()
    {
        await DisposeAsync();
        return string.Join('\n', values.OrderBy(one => one.Key, StringComparer.Ordinal).Select(one => $"{one.Key}|{one.Value}"));
    }

    public async ValueTask DisposeAsync()
    {
        stops = true;
        await running;
    }

    private async Task RunAsync(ShardStore store, int writer)
    {
        for (var step = 0; !stops; step++)
        {
            var key = $"load {writer} {step % 20}";
            if (step % 3 == 0)
            {
                await store.DeleteAsync(key);
                values.TryRemove(key, out _);
            }
            else
            {
                await store.SetAsync(key, step);
                values[key] = step;
            }

            Interlocked.Increment(ref writes);
        }
    }
}
