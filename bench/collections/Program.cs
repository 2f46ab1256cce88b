// Collections, fan-out, deletion and expiry. suite.py drives it.
using System.Diagnostics;

var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
builder.AddShardNode("platform").Services
    .AddEntity<Catalog>().AddEntity<Counter>().AddEntity<Customer>().AddEntity<Visit>().AddEntity<Leaderboard>().AddEntity<Room>();
var app = builder.Build();
var entities = app.Services.GetRequiredService<EntityClient>();

app.MapPost("/owner/{key}", () => $"{Environment.ProcessId}").RequireShard("key");
app.MapPost("/shard/{key}", (Shard shard) => $"{shard.Id}").RequireShard("key");
app.MapGet("/heap", () => GC.GetTotalMemory(forceFullCollection: true));
app.MapPost("/catalogs/{count}/fill", async (int count) =>
{
    for (var first = 0; first < count; first += 1000)
        await entities.Get<Catalog>(count).FillAsync(first, Math.Min(1000, count - first));
});
app.MapPost("/catalogs/{count}/change", (int count, int among, double seconds) =>
    MeasureAsync(callers: 1, seconds, () => entities.Get<Catalog>(count).RepriceAsync(Random.Shared.Next(among) * (count / among))));
app.MapPost("/board", (int players) =>
    ForEachAsync(players, number => entities.Get<Leaderboard>("board").SubmitAsync($"player-{number}", number * 7919L % players)));
app.MapGet("/board", () => entities.Get<Leaderboard>("board").TopAsync());
app.MapPost("/room", (int lines) => ForEachAsync(lines, number => entities.Get<Room>("room").SayAsync("ann", $"This is line {number}.")));
app.MapGet("/room", (long before) => entities.Get<Room>("room").ScrollAsync(before));
app.MapPost("/counters/{key}/broadcast", (string key, int count) => entities.Get<Counter>(key).BroadcastAsync(count));
app.MapPost("/counters/{key}/calls", (string key, double seconds) => MeasureAsync(callers: 1, seconds, () => entities.Get<Counter>(key).AddAsync()));
app.MapPost("/calls", (double seconds) => MeasureAsync(callers: 64, seconds, () => entities.Get<Counter>(Random.Shared.Next(1000)).AddAsync()));
app.MapGet("/received", async (int count) =>
{
    var counts = new int[count];
    await ForEachAsync(count, async number => counts[number] = await entities.Get<Counter>($"receiver-{number}").ReadAsync());
    return counts.CountBy(one => one).ToDictionary();
});
app.MapPost("/customers/{key}/orders", (string key, string address, string once) =>
    entities.Get<Customer>(key).WithIdempotencyKey(once).OrderAsync(address));
app.MapDelete("/customers/{key}", (string key) => entities.Get<Customer>(key).EraseAsync());
app.MapGet("/customers/{key}", (string key) => entities.ExistsAsync(entities.Get<Customer>(key)));
app.MapPost("/visits", (int count) => ForEachAsync(count, number => entities.Get<Visit>(number).CountAsync(), callers: 1000));
app.Run();

static Task ForEachAsync(int count, Func<int, Task> call, int callers = 256) =>
    Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = callers }, (number, _) => new(call(number)));

// Each caller makes one call after another.
static async Task<object> MeasureAsync(int callers, double seconds, Func<Task> call)
{
    var watch = Stopwatch.StartNew();
    var all = await Task.WhenAll(Enumerable.Range(0, callers).Select(_ => Task.Run(async () =>
    {
        List<double> times = [];
        for (var start = watch.Elapsed; start.TotalSeconds < seconds; start = watch.Elapsed)
        {
            await call();
            times.Add((watch.Elapsed - start).TotalMilliseconds);
        }

        return times;
    })));
    var ms = all.SelectMany(times => times).Order().ToList();
    return new { Calls = ms.Count, Median = ms[ms.Count / 2], P99 = ms[ms.Count * 99 / 100], Longest = ms[^1] };
}
