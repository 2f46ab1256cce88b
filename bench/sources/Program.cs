// Totals by tenant and customer from a log, with logins. suite.py drives it.
using System.Diagnostics;
using System.Net;
using System.Security.Claims;
using RabbitMQ.Stream.Client;
using RabbitTotals;
using Sources;

var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
builder.AddShardNode("platform");
var broker = builder.Configuration["Broker"];
builder.Services.AddSingleton(_ => new RabbitSource(new() { Endpoints = [IPEndPoint.Parse(broker!)] }, "orders"));
if (broker is not null)
{
    builder.Services.AddSourceToEntities<Totals, Message>(
        "orders", services => services.GetRequiredService<RabbitSource>(), message => message.Properties.Subject, (totals, message) => totals.Add(message.Amount()));
}
else
{
    builder.Services.AddSourceToEntities<Totals, long>("orders", _ => new MemorySource(), Orders.KeyOf, (totals, number) => totals.Add(number));
}

var app = builder.Build();
var entities = app.Services.GetRequiredService<EntityClient>();

// The token is USER@TENANT.
app.Use((context, next) =>
{
    if (context.Request.Headers.Authorization.ToString().Split(' ', '@') is ["Bearer", var user, var tenant])
        context.User = new(new ClaimsIdentity([new("sub", user), new("tenant", tenant)], "token"));
    return next(context);
});

app.MapPost("/owner/{key}", () => $"{Environment.ProcessId}").RequireShard("key");
app.MapGet("/totals", (ClaimsPrincipal user) => Task.WhenAll(
    Enumerable.Range(0, Orders.Customers).Select(number => Orders.KeyOf(number))
        .Where(key => key.StartsWith($"{user.FindFirstValue("tenant")}-", StringComparison.Ordinal))
        .Select(key => entities.Get<Totals>(key).ReadAsync())));
app.MapGet("/partitions/{name}", (string name) => entities.GetPartition("orders", name).GetStatusAsync());
app.MapPost("/publish", async (int first, int count, RabbitSource source) =>
    await (await source.ConnectAsync()).PublishAsync("orders", [.. Enumerable.Range(first, count).Select(number => (Orders.KeyOf(number), (long)number))]));
app.MapDelete("/stream", async (RabbitSource source) => await (await source.ConnectAsync()).DeleteSuperStream("orders"));
app.MapGet("/heap", () => GC.GetTotalMemory(forceFullCollection: true));
app.MapPost("/calls", async (int callers, double seconds) =>
{
    var clock = Stopwatch.StartNew();
    var count = 0L;
    await Task.WhenAll(Enumerable.Range(0, callers).Select(_ => Task.Run(async () =>
    {
        while (clock.Elapsed.TotalSeconds < seconds)
            await entities.Get<Totals>($"called-{Interlocked.Increment(ref count) % Orders.Customers}").AddAsync(1);
    })));
    return count / clock.Elapsed.TotalSeconds;
});
app.Run();
