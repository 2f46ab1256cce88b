// A billing service with logins and tenants, in which every part can be made to fail. suite.py drives it.
using System.Diagnostics;
using System.Security.Claims;
using Billing;

var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
// A hundred thousand failures would fill the disk with their stack traces.
builder.Logging.AddFilter("Divvy.Entities", LogLevel.Critical);
builder.AddShardNode("platform").Services.AddEntity<Account>().AddEntity<Invoice>().AddEffect<Mail>().AddSingleton<Provider>();
builder.Services.AddProjection<Invoice>("invoices").To(services => new InvoiceTable(services.GetRequiredService<Provider>()));
builder.Services.AddSourceToEntities<Account, string>("refunds", services => new EmptyLog(services.GetRequiredService<Provider>()), key => key, (account, _) => account.Fill(""));
if (builder.Configuration["FailsToLoad"] is not null)
    builder.Services.AddShardHost<FailingHandler>("platform");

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
app.MapPost("/bills/{number}", (int number, ClaimsPrincipal user) =>
    entities.Get<Account>($"{user.FindFirstValue("tenant")}-{number}").BillAsync(1, number)).WithIdempotencyKey();
app.MapPost("/seed", (int count) => ForEachAsync(count, number => entities.Get<Account>($"{number}").FillAsync("")));
app.MapPost("/bills", (int senders, int each) => ForEachAsync(senders, number => entities.Get<Account>($"{number}").BillAsync(each, number * each)));
app.MapPost("/fill/{key}", (string key, int bytes) => entities.Get<Account>(key).FillAsync(new string('x', bytes)));
app.MapPost("/check/{key}", (string key, bool fails) => entities.Get<Account>(key).CheckAsync(fails));
app.MapPost("/remind/{key}", (string key) => entities.Get<Invoice>(key).RemindAsync());
app.MapPost("/turns", async (double seconds) =>
{
    var clock = Stopwatch.StartNew();
    var count = 0L;
    await Task.WhenAll(Enumerable.Range(0, 64).Select(_ => Task.Run(async () =>
    {
        while (clock.Elapsed.TotalSeconds < seconds && Interlocked.Increment(ref count) is var number)
            await entities.Get<Account>($"turn-{number % 1000}").FillAsync($"{number}");
    })));
    return count / clock.Elapsed.TotalSeconds;
});
app.MapGet("/charged", async (int count) =>
{
    var charges = new int[count];
    await ForEachAsync(count, async number => charges[number] = await entities.Get<Invoice>($"{number}").CountAsync());
    return charges.CountBy(times => times).ToDictionary();
});
app.Run();

static Task ForEachAsync(int count, Func<int, Task> call) =>
    Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 256 }, (number, _) => new(call(number)));
