// One of three processes of suite.py. The last one calls counters that are spread over all three.
using System.Diagnostics;
using System.Net;
using Divvy.Client.AspNetCore;
using Divvy.Client.Calls;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Entities;
using Divvy.Node;

var (kind, number, port, folder, seconds) = (args[0], int.Parse(args[1]), int.Parse(args[2]), args[3], int.Parse(args[4]));
var builder = WebApplication.CreateSlimBuilder(["urls=http://127.0.0.1:0", $"contentRoot={AppContext.BaseDirectory}"]);
builder.Logging.SetMinimumLevel(LogLevel.Error);
var (callers, phase) = (Setting("CALLERS", 64), Environment.GetEnvironmentVariable("PHASE"));
var only = Environment.GetEnvironmentVariable("ONLY");
var connection = $"Host={folder};Username=bench;Database=postgres;Max Auto Prepare=8;No Reset On Close=true";
if (kind.StartsWith("divvy"))
{
    if (kind.EndsWith("-postgres"))
        builder.Services.Configure<ShardStoreOptions>(store => (store.ConnectionString, store.Loading) = (connection, ValueLoading.OnDemand));
    builder.AddShardNode("bench", node => (node.Address, node.Peers, node.DataDirectory) =
        ($"{port + number}", $"{port},{port + 1},{port + 2}", $"{folder}/{kind}-node-{number}"));
    builder.Services.AddShardCallHandler<Counters>();
    if (kind.Contains("entities"))
        builder.Services.AddEntity<Counter>().AddEntity<Alarm>().AddEntity<Meter>();
}
else
{
    builder.UseOrleans(silo =>
    {
        silo.UseLocalhostClustering(port + number, 0, new IPEndPoint(IPAddress.Loopback, port));
        if (kind == "orleans-memory")
            silo.AddMemoryGrainStorageAsDefault();
        else
            silo.AddAdoNetGrainStorageAsDefault(storage => (storage.Invariant, storage.ConnectionString) = ("Npgsql", connection));
        if (phase == "timers")
            silo.UseAdoNetReminderService(reminders => (reminders.Invariant, reminders.ConnectionString) = ("Npgsql", connection));
    });
}

var app = builder.Build();
await app.StartAsync();
Console.WriteLine("started");
if (number < 2)
{
    await app.WaitForShutdownAsync();
    return;
}

string[] keys = [.. Enumerable.Range(0, phase is null ? Setting("KEYS", 1000) : 30_000).Select(key => $"key-{key}")];
var (shards, grains) = (app.Services.GetService<ShardCaller>(), app.Services.GetService<IGrainFactory>());
var entities = app.Services.GetService<EntityClient>();
while (app.Services.GetService<ShardHost>()?.Shards.Count < 6)
    await Task.Delay(100);
if (phase == "fill")
{
    await Parallel.ForEachAsync(keys, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (key, _) => await CallAsync(key, 1));
    return;
}

if (phase == "timers")
{
    await new TimerRun(kind, entities, grains).RunAsync(Setting("KEYS", 1_000_000), callers, seconds);
    return;
}

if (phase == "read")
{
    await MeasureFirstReadsAsync("first reads, at first", keys[..5_000]);
    await Parallel.ForEachAsync(keys[5_000..25_000], async (key, _) => await CallAsync(key, 0));
    await Task.Delay(5000);
    await MeasureFirstReadsAsync("first reads, warm", keys[25_000..]);
    return;
}

if (only == "reads")
{
    // Both read a stored counter.
    await Task.WhenAll(keys.Select(async key => await CallAsync(key, 1) + await shards!.CallAsync<int, long>(key, 1)));
    for (var pair = 0; pair < 5; pair++)
    {
        await MeasureAsync("plain typed calls", pair == 0 ? 5 : 0, keys, key => shards!.CallAsync<int, long>(key, 0));
        await MeasureAsync("read-only turns", pair == 0 ? 5 : 0, keys, key => CallAsync(key, 0));
    }

    return;
}

await MeasureAsync("writes, first 10 s", 0, keys, key => CallAsync(key, 1), 10);
await MeasureAsync("writes, warm", 13, keys, key => CallAsync(key, 1));
if (entities is null && only is null)
    await MeasureAsync("reads by a call", 1, keys, key => CallAsync(key, 0));

if (kind == "divvy" && only is null && app.Services.GetService<ShardStore>() is { } store)
    await MeasureAsync("reads at the owner", 0, [.. store.ListOwned().Select(key => key.Key)], key => new(store.Get<long>(key)));

ValueTask<long> CallAsync(string key, int add) =>
    entities?.Get<Counter>(key) is { } counter ? new(add == 0 ? counter.ReadAsync() : counter.AddAsync(add))
    : shards?.CallAsync<int, long>(key, add) ?? grains!.GetGrain<ICounter>(key).Add(add);

static int Setting(string name, int otherwise) => int.TryParse(Environment.GetEnvironmentVariable(name), out var value) ? value : otherwise;

// One caller reads keys that are stored, and that no process has loaded, for at most 10 s.
async Task MeasureFirstReadsAsync(string what, string[] cold)
{
    var (clock, times) = (Stopwatch.StartNew(), new List<double>());
    foreach (var key in cold.TakeWhile(_ => clock.Elapsed.TotalSeconds < 10))
    {
        var start = clock.Elapsed;
        times.Add(await CallAsync(key, 0) == 1 ? (clock.Elapsed - start).TotalMicroseconds : throw new InvalidDataException($"{key} is lost"));
    }

    times.Sort();
    Console.WriteLine($"{kind,-24}{what,-22}{times[times.Count / 2],10:N0} us  (mean {times.Average():N0}, p99 {times[times.Count * 99 / 100]:N0})");
}

async Task MeasureAsync(string what, int bursts, string[] among, Func<string, ValueTask<long>> call, int? length = null)
{
    // The runtime optimises hot code in the background, and needs pauses for that on a small machine.
    for (var burst = 0; burst < bursts; burst++)
    {
        await CountAsync(among, call, 1);
        await Task.Delay(2000);
    }

    var count = await CountAsync(among, call, length ?? seconds);
    Console.WriteLine($"{kind,-24}{what,-20}{count / (length ?? seconds),12:N0} /s");
}

// The calls that are answered within some seconds.
async Task<long> CountAsync(string[] among, Func<string, ValueTask<long>> call, int length)
{
    var clock = Stopwatch.StartNew();
    var counts = await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
    {
        var counted = 0L;
        for (var made = 0; clock.Elapsed.TotalSeconds < length; made++)
        {
            if (made % 256 == 0)
                await Task.Yield();
            try
            {
                await call(among[Random.Shared.Next(among.Length)]);
                counted += clock.Elapsed.TotalSeconds < length ? 1 : 0;
            }
            catch (ShardStoreException moved) when (moved.Failure == ShardStoreFailure.NotOwner)
            {
                // The planner has moved the shard of a key that is read at its owner.
            }
        }

        return counted;
    }));
    return counts.Sum();
}

public sealed class Counters(ShardStore store) : IShardCallHandler<int, long>
{
    public ValueTask<long> HandleAsync(Shard shard, int add, CancellationToken cancellationToken) =>
        add == 0 ? store.GetAsync<long>(shard.Key!, cancellationToken) : new(store.UpdateAsync<long>(shard.Key!, count => count + add, null, cancellationToken));
}

public sealed class Counter : Entity<long>
{
    public long Add(int add) => State += add;

    [ReadOnly]
    public long Read() => State;
}

public interface ICounter : IGrainWithStringKey
{
    ValueTask<long> Add(int add);
}

[Orleans.Placement.RandomPlacement]
public sealed class CounterGrain : Grain<long>, ICounter
{
    public async ValueTask<long> Add(int add)
    {
        State += add;
        if (add != 0)
            await WriteStateAsync();
        return State;
    }
}
