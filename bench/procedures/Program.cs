// A bank for the procedures of operators. It is a node, or an instance if it is given servers.
using Microsoft.Extensions.Diagnostics.HealthChecks;

var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
if (builder.Configuration["Divvy:Servers"] is null)
    builder.AddShardNode("bank");
else
    builder.Services.AddShardStore("bank");
if (builder.Configuration["engine"] is "postgres")
    builder.Services.AddPostgreSqlShardStore();
builder.Services.AddEntity<Account>();
builder.Services.AddHealthChecks().AddShardHost(failureStatus: HealthStatus.Unhealthy);

var app = builder.Build();
app.MapHealthChecks("/ready", new()
{
    // An instance whose database is down is only degraded, because it still serves reads.
    ResultStatusCodes = { [HealthStatus.Degraded] = StatusCodes.Status503ServiceUnavailable },
    ResponseWriter = (context, report) => context.Response.WriteAsync(string.Concat(report.Entries.Values.Select(one => one.Description))),
});
app.MapPost("/deposit/{id}", (string id, int amount, string key, EntityClient entities) =>
    entities.Get<Account>(id).WithIdempotencyKey(key).DepositAsync(amount));
app.MapPost("/transfer/{id}", (string id, string to, int amount, string key, EntityClient entities, CancellationToken cancellation) =>
    entities.Get<Account>(id).WithIdempotencyKey(key).TransferAsync(to, amount, cancellation));
app.MapPost("/audit", (int count, EntityClient entities, CancellationToken cancellation) =>
    Task.WhenAll(Enumerable.Range(0, count).Select(number => entities.Get<Account>($"a{number}").AuditAsync(cancellation))));
app.Run();

public sealed class AccountState
{
    public int Balance { get; set; }

    public int Audits { get; set; }
}

public sealed class Account : Entity<AccountState>
{
    public void Deposit(int amount) => State.Balance += amount;

    public void Transfer(string to, int amount)
    {
        State.Balance -= amount;
        Send<Account>(to).Deposit(amount);
    }

    /// <summary>It writes, because an owner can read from its memory although its store is gone.</summary>
    public int Audit()
    {
        State.Audits++;
        return State.Balance;
    }
}
