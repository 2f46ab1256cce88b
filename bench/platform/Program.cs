using System.Diagnostics;

// An ordinary service, with endpoints that make its process busy. suite.py drives it.
var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
if (builder.Configuration["Divvy:Servers"] is null)
    builder.AddShardNode("platform");
else
    builder.Services.AddShardStore("platform");
builder.Services.AddEntity<Account>();
var app = builder.Build();

app.MapGet("/up", () => "up");
app.MapPost("/owner/{key}", (HttpRequest request) => $"{Environment.ProcessId} {request.Scheme}").RequireShard("key");
app.MapPost("/add/{key}", (string key, EntityClient entities) => entities.Get<Account>(key).AddAsync());
app.MapGet("/balance/{key}", (string key, EntityClient entities) => entities.Get<Account>(key).BalanceAsync());

// The pool adds threads, and each takes the next of these items, so nothing else runs until they end.
app.MapPost("/starve/{seconds}", (int seconds, HttpResponse response) => response.OnCompleted(() =>
{
    var began = Stopwatch.GetTimestamp();
    var neverFree = new SemaphoreSlim(0);
    for (var item = 0; item < 10_000; item++)
        ThreadPool.QueueUserWorkItem(_ => Block());
    return Task.CompletedTask;

    void Block()
    {
        if (TimeSpan.FromSeconds(seconds) - Stopwatch.GetElapsedTime(began) is { Ticks: > 0 } left)
            neverFree.Wait(left);
    }
}));
app.MapPost("/compute/{key}", () =>
{
    var began = Stopwatch.GetTimestamp();
    while (Stopwatch.GetElapsedTime(began).TotalMilliseconds < 20)
        Thread.SpinWait(100);
}).RequireShard("key");

// Calls entities from 64 tasks, and returns the calls per second.
app.MapPost("/calls/{seconds}", async (int seconds, EntityClient entities) =>
{
    var began = Stopwatch.GetTimestamp();
    var counts = await Task.WhenAll(Enumerable.Range(0, 64).Select(async _ =>
    {
        var count = 0;
        for (; Stopwatch.GetElapsedTime(began).TotalSeconds < seconds; count++)
            await entities.Get<Account>($"k{Random.Shared.Next(1000)}").BalanceAsync();
        return count;
    }));
    return counts.Sum() / seconds;
});
app.Run();

public class Account : Entity<int>
{
    public int Add() => ++State;

    [ReadOnly]
    public int Balance() => State;
}
