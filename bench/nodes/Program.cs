// One of three processes of store.sh. The last one calls: 64 callers, 1,000 counters spread over all three.
using System.Diagnostics;
using System.Net;
using Divvy.Client.AspNetCore;
using Divvy.Client.Calls;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Node;

var (kind, number, port, folder, seconds) = (args[0], int.Parse(args[1]), int.Parse(args[2]), args[3], int.Parse(args[4]));
var builder = WebApplication.CreateSlimBuilder(["urls=http://127.0.0.1:0", $"contentRoot={AppContext.BaseDirectory}"]);
builder.Logging.SetMinimumLevel(LogLevel.Error);
if (kind == "divvy")
{
    builder.AddShardNode("bench", node => (node.Address, node.Peers, node.DataDirectory) =
        ($"{port + number}", $"{port},{port + 1},{port + 2}", $"{folder}/node-{number}"));
    builder.Services.AddShardCallHandler<Counters>();
}
else
{
    builder.UseOrleans(silo =>
    {
        silo.UseLocalhostClustering(port + number, 0, new IPEndPoint(IPAddress.Loopback, port));
        if (kind == "orleans-memory")
            silo.AddMemoryGrainStorageAsDefault();
        else
            silo.AddAdoNetGrainStorageAsDefault(storage => (storage.Invariant, storage.ConnectionString) =
                ("Npgsql", $"Host={folder};Username=bench;Database=postgres;Max Auto Prepare=8;No Reset On Close=true"));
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

string[] keys = [.. Enumerable.Range(0, 1000).Select(key => $"key-{key}")];
var (shards, grains) = (app.Services.GetService<ShardCaller>(), app.Services.GetService<IGrainFactory>());
while (app.Services.GetService<ShardHost>()?.Shards.Count < 6)
    await Task.Delay(100);
await MeasureAsync("writes", 13, keys, key => CallAsync(key, 1));
await MeasureAsync("reads by a call", 1, keys, key => CallAsync(key, 0));
if (app.Services.GetService<ShardStore>() is { } store)
    await MeasureAsync("reads at the owner", 0, [.. store.ListOwned().Select(key => key.Key)], key => new(store.Get<long>(key)));

ValueTask<long> CallAsync(string key, int add) => shards?.CallAsync<int, long>(key, add) ?? grains!.GetGrain<ICounter>(key).Add(add);

async Task MeasureAsync(string what, int bursts, string[] among, Func<string, ValueTask<long>> call)
{
    // The runtime optimises hot code in the background, and needs pauses for that on a small machine.
    for (var burst = 0; burst < bursts; burst++)
    {
        await CountAsync(among, call);
        await Task.Delay(2000);
    }

    var counts = new long[seconds];
    for (var second = 0; second < seconds; second++)
        counts[second] = await CountAsync(among, call);
    Console.WriteLine($"{kind,-18}{what,-20}{counts.Average(),12:N0} /s  ({counts.Min():N0} to {counts.Max():N0})");
}

// The calls that are answered within one second.
static async Task<long> CountAsync(string[] among, Func<string, ValueTask<long>> call)
{
    var clock = Stopwatch.StartNew();
    var counts = await Task.WhenAll(Enumerable.Range(0, 64).Select(async _ =>
    {
        var counted = 0L;
        for (var made = 0; clock.ElapsedMilliseconds < 1000; made++)
        {
            if (made % 256 == 0)
                await Task.Yield();
            try
            {
                await call(among[Random.Shared.Next(among.Length)]);
                counted += clock.ElapsedMilliseconds < 1000 ? 1 : 0;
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
        add == 0 ? new(store.Get<long>(shard.Key!)) : new(store.UpdateAsync<long>(shard.Key!, count => count + add, null, cancellationToken));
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
