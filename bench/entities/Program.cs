// A shop with logins and tenants, and the loads that suite.py puts on it.
using System.Security.Claims;
using Shop;

if (args is ["keyed", var rate, var seconds, .. var urls])
{
    await KeyedLoad.RunAsync(int.Parse(rate), int.Parse(seconds), urls);
    return;
}

var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
builder.Logging.AddFilter("Microsoft", LogLevel.Warning);
builder.AddShardNode("shop").Services.AddEntity<Counter>().AddEntity<Cart>().AddEntity<Order>().AddEntity<Wallet>().AddEntity<Mailer>();
builder.Services.AddEntity<Worker>();
#if !VERSION_0_2
builder.Services.AddEffect<Jobs>();
Prices.Add(builder.Services, builder.Configuration["prices"]);
if (builder.Configuration["table"] is { } table)
    builder.Services.AddProjection<Counter>(table).ToPostgreSql(table, (_, count) => new { count }, builder.Configuration["CONNECTION"]);
#endif
var app = builder.Build();
var entities = app.Services.GetRequiredService<EntityClient>();

// The token is USER@TENANT:NUMBER, and the number changes as a renewed token does.
app.Use((context, next) =>
{
    if (context.Request.Headers.Authorization.ToString().Split(' ', '@', ':') is ["Bearer", var user, var tenant, var number])
        context.User = new(new ClaimsIdentity([new("sub", user), new("tenant", tenant), new("jti", number)], "token"));
    return next(context);
});

app.MapPost("/owner/{key}", () => Environment.ProcessId).RequireShard("key");
app.MapGet("/heap", () => GC.GetTotalMemory(forceFullCollection: true));
app.MapPost("/counters/{key}", (string key) => entities.Get<Counter>(key).AddAsync()).WithIdempotencyKey();
app.MapPost("/turns", (string kind, int keys, int seconds) => TurnLoad.RunAsync(entities, kind, keys, seconds));
app.MapPost("/backlog", (int senders, int ms) => Parallel.ForAsync(
    0, senders, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (sender, token) => await entities.Get<Order>($"{sender}").ConfirmAsync(ms, token)));
app.MapPost("/fill", (string kind, int count) => TurnLoad.FillAsync(entities, kind, count));
app.MapPost("/counters", (int count) => Parallel.ForAsync(
    0, count, new ParallelOptions { MaxDegreeOfParallelism = 512 }, async (key, token) => await entities.Get<Counter>($"key-{key}").AddAsync(token)));
#if !VERSION_0_2
Prices.Map(app, entities);
app.MapGet("/projections/{name}", (string name) => entities.GetProjectionStatusAsync(name));
#endif
app.MapGet("/finished", () => Worker.Finished);
app.MapPost("/seconds", Worker.TakeSeconds);
app.MapGet("/mails", () => Mailer.Runs);
app.MapGet("/wallets/{key}", (string key) => entities.Get<Wallet>(key).ShowAsync());
app.MapPost("/orders", async (int price, ClaimsPrincipal user) =>
{
    var wallet = $"{user.FindFirstValue("sub")}@{user.FindFirstValue("tenant")}";
#if VERSION_0_2
    var id = Guid.NewGuid().ToString();
#else
    var id = entities.NewId().ToString();
#endif
    var isPaid = await entities.Get<Order>(id).PlaceAsync(wallet, price);
    await Task.Delay(100);
    return new { id, wallet, isPaid };
}).WithIdempotencyKey();

app.Run();
Console.WriteLine($"mails {System.Text.Json.JsonSerializer.Serialize(Mailer.Runs)}");
