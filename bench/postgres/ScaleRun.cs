using System.Diagnostics;
using Divvy.Core.Keys;
using Divvy.TestKit;
using Divvy.TestKit.Databases;
using Npgsql;

namespace Divvy.PostgresBench;

/// <summary>Far more values than the default budget of 128 MiB holds, used by Zipf's law with exponent 0.99. A tenth of
/// the calls write.</summary>
internal sealed class ScaleRun(Cluster cluster, int keys)
{
    private const int TtlSeconds = 3;
    private const double Exponent = 0.99;

    private long calls;
    private long wrong;

    public static async Task<int> RunAsync(int keys, int seconds)
    {
        await using var postgres = new Postgres { Settings = ["shared_buffers=1GB", "max_wal_size=8GB"] };
        await postgres.InitializeAsync();
        await postgres.AskAsync(PostgreSql.PostgreSqlSchema.GetScript());
        Fill(postgres.Connection, keys);
        using var folder = new TempDirectory();
        await using var cluster = new Cluster(postgres.Connection, TtlSeconds);
        await cluster.StartServerAsync(folder.Path);
        await cluster.CreateNamespaceAsync(21);
        Array.ForEach(["a", "b", "c"], id => cluster.StartInstance(id));
        await cluster.SettleAsync();
        await cluster.StartCallerAsync();
        return await new ScaleRun(cluster, keys).MeasureAsync(seconds);
    }

    private static void Fill(string connection, int keys)
    {
        using var database = new NpgsqlConnection(connection + ";Command Timeout=0");
        database.Open();
        var numbers = Enumerable.Range(1, keys).ToArray();
        var hashes = Array.ConvertAll(numbers, number => (long)KeyHash.Of($"key-{number}") ^ long.MinValue);
        Array.Sort(hashes, numbers);
        using (var copy = database.BeginTextImport("COPY divvy.entries (namespace, hash, key, name, json_text, expires_ms) FROM STDIN"))
        {
            for (var index = 0; index < keys; index++)
                copy.Write($"{Cluster.Space}\t{hashes[index]}\tkey-{numbers[index]}\t\t\"{Instance.Text}\"\t0\n");
        }

        using var vacuum = new NpgsqlCommand("VACUUM ANALYZE divvy.entries", database);
        vacuum.ExecuteNonQuery();
    }

    private async Task<int> MeasureAsync(int seconds)
    {
        using (var stop = new CancellationTokenSource())
        {
            var load = LoadAsync(64, 0, stop.Token);
            for (var tenth = 1; tenth <= 10; tenth++)
            {
                await Task.Delay(seconds * 100);
                var resident = cluster.Instances.Values.Select(one => Process.GetProcessById(one.Id).WorkingSet64 / 1_000_000);
                Console.WriteLine($"{seconds * tenth / 10,4} s: {Interlocked.Exchange(ref calls, 0) * 10 / seconds} calls/s, resident MB {string.Join(", ", resident)}");
            }

            await stop.CancelAsync();
            await load;
        }

        // A closed loop would hide the pause behind its own queue.
        using var end = new CancellationTokenSource();
        var steady = LoadAsync(16, 8, end.Token);
        var pauses = new List<long>();
        for (var move = 0; move < 12; move++)
        {
            await cluster.SettleAsync();
            var shard = (await cluster.ShardsAsync())[move];
            pauses.Add(await LongestCallAsync(shard, async () =>
            {
                await Eventually.Until(() => cluster.ChangeAsync(shard, "move", new { to = shard.Owner == "a" ? "b" : shard.Owner == "b" ? "c" : "a" }), "a move");
                await Task.Delay(2_000);
            }));
        }

        Console.WriteLine($"longest call to a moving shard, ms: {string.Join(", ", pauses)}");
        await cluster.SettleAsync();
        var orphan = (await cluster.ShardsAsync()).First(shard => shard.Owner == "a");
        var takeover = await LongestCallAsync(orphan, async () =>
        {
            await cluster.Instances["a"].KillAsync();
            await Task.Delay(TimeSpan.FromSeconds(TtlSeconds + 2));
        });
        await end.CancelAsync();
        await steady;
        Console.WriteLine($"takeover after kill -9 with a TTL of {TtlSeconds} s: {takeover} ms; wrong or failed calls: {wrong}");
        return wrong == 0 ? 0 : 1;
    }

    private async Task<long> LongestCallAsync(Cluster.ShardRow shard, Func<Task> disturb)
    {
        var (key, longest) = (Enumerable.Range(1, keys).Select(number => $"key-{number}").First(shard.Has), 0L);
        for (var disturbance = disturb(); !disturbance.IsCompletedSuccessfully; await Task.Delay(1))
        {
            var clock = Stopwatch.StartNew();
            await (disturbance.IsFaulted ? disturbance : CallAsync(key, writes: false));
            longest = Math.Max(longest, clock.ElapsedMilliseconds);
        }

        return longest;
    }

    private Task LoadAsync(int callers, int pauseMs, CancellationToken stop) => Task.WhenAll(Enumerable.Range(0, callers).Select(_ => Task.Run(async () =>
    {
        for (; !stop.IsCancellationRequested; await Task.Delay(pauseMs, CancellationToken.None))
        {
            // The inverse of the continuous distribution.
            var rank = Math.Pow(1 + (Random.Shared.NextDouble() * (Math.Pow(keys + 1, 1 - Exponent) - 1)), 1 / (1 - Exponent));
            await CallAsync($"key-{Math.Min(keys, (int)rank)}", Random.Shared.Next(10) == 0);
        }
    }, CancellationToken.None)));

    private async Task CallAsync(string key, bool writes)
    {
        try
        {
            if (await cluster.Caller.CallAsync<Touch, int>(key, new(writes)) != Instance.Text.Length)
                Interlocked.Increment(ref wrong);
            Interlocked.Increment(ref calls);
        }
        catch (Client.Calls.ShardCallException failure)
        {
            if (Interlocked.Increment(ref wrong) < 5)
                Console.WriteLine(failure.Message);
        }
    }
}
