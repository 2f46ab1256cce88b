// A shop with logins and tenants, a payment provider and two projected tables. suite.py drives it.
using System.Security.Claims;
using Microsoft.EntityFrameworkCore;
using Shop;

var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
builder.Logging.AddFilter("System.Net.Http", LogLevel.Warning);
builder.AddShardNode("platform").Services.AddEntity<Order>().AddEntity<Item>().AddEntity<Worker>();
builder.Services.AddEffect<Payments>(payments => payments.Timeout = TimeSpan.FromSeconds(2));
builder.Services.AddHttpClient<Payments>(http => http.BaseAddress = new(builder.Configuration["Provider"]!));
builder.Services.AddEffect<Jobs>(jobs => jobs.MaxConcurrency = 3000);
if (builder.Configuration.GetConnectionString("Tables") is { } tables)
{
    builder.Services.AddProjection<Item>("items").ToPostgreSql("items", (_, item) => new { item.Value, item.ChangedAt }, "Tables");
    builder.Services.AddDbContext<Tables>(db => db.UseNpgsql(tables));
    builder.Services.AddProjection<Order>("orders").ToEntityFramework((Tables db) => db.Orders, (row, order) => row.Status = order.Status);
}

var app = builder.Build();
var entities = app.Services.GetRequiredService<EntityClient>();
var loads = new Loads(entities);

// The token is USER@TENANT.
app.Use((context, next) =>
{
    if (context.Request.Headers.Authorization.ToString().Split(' ', '@') is ["Bearer", var user, var tenant])
        context.User = new(new ClaimsIdentity([new("sub", user), new("tenant", tenant)], "token"));
    return next(context);
});

app.MapPost("/owner/{key}", () => $"{Environment.ProcessId}").RequireShard("key");
app.MapPost("/orders", async (int number, ClaimsPrincipal user) =>
{
    var key = $"{user.FindFirstValue("tenant")}-{number}";
    await entities.Get<Order>(key).CheckoutAsync();
    return key;
}).WithIdempotencyKey();
app.MapGet("/orders", () => loads.ReadAllAsync<Order, OrderState>(order => order.ShowAsync()));
app.MapGet("/items", () => loads.ReadAllAsync<Item, long>(item => item.ReadAsync()));
app.MapGet("/workers", () => loads.ReadAllAsync<Worker, int>(worker => worker.CountAsync()));
app.MapGet("/filled", async () => (await entities.GetProjectionStatusAsync("items")).IsFilled);
app.MapPost("/seed", (int count) => loads.ForEachAsync(count, number => entities.Get<Item>($"{number}").SetAsync(1)));
app.MapPost("/jobs", (int count, int seconds) => loads.ForEachAsync(count, number => entities.Get<Worker>($"{number}").StartAsync(seconds)));
app.MapGet("/jobs", () => Jobs.Running);
app.MapPost("/churn", loads.ChurnAsync);
app.MapPost("/turns", (string kind, int keys, int seconds) => loads.MeasureAsync(keys, seconds, kind == "items"
    ? key => entities.Get<Item>(key).SetAsync(Random.Shared.Next())
    : key => entities.Get<Worker>(key).TouchAsync()));
app.MapGet("/schema", (HttpContext context) => context.RequestServices.GetRequiredService<Tables>().Database.GenerateCreateScript());
app.Run();
