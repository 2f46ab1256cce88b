using Divvy.Client.Hosting;
using Divvy.Entities;
using Divvy.Node;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Divvy.PostgresBench.GoingBack;

/// <summary>A bank whose balances are projected to a table, and a billing service.</summary>
internal static class BillingNode
{
    public const int Wallets = 100;

    public static async Task<int> RunAsync(string[] arguments)
    {
        var builder = WebApplication.CreateSlimBuilder(arguments);
        builder.Logging.AddFilter("Microsoft", LogLevel.Critical).AddSimpleConsole(console =>
        {
            console.SingleLine = true;
            console.TimestampFormat = "HH:mm:ss.f ";
        });
        builder.AddShardNode(Cluster.Space).Services.AddEntity<Wallet>().AddEntity<Subscription>().AddEntity<Invoice>().AddEffect<Payments>();
        builder.Services.AddProjection<Wallet>("wallets")
            .ToPostgreSql("wallets", (_, balance) => new { Balance = balance }, connection: builder.Configuration["Table"]);
        builder.Services.AddHealthChecks().AddShardHost(failureStatus: HealthStatus.Unhealthy);
        var app = builder.Build();
        var entities = app.Services.GetRequiredService<EntityClient>();
        app.MapHealthChecks("/ready");
        app.MapPost("/open/{key}", (string key, long amount) => entities.Get<Wallet>(key).DepositAsync(amount));
        app.MapPost("/subscribe/{key}", (string key, bool recurs) => entities.Get<Subscription>(key).StartAsync(recurs));
        app.MapPost("/transfer", (string from, string to, long amount) => entities.Get<Wallet>(from).TransferAsync(to, amount))
            .WithIdempotencyKey();
        app.MapGet("/balances", () => Task.WhenAll(Enumerable.Range(0, Wallets).Select(key => entities.Get<Wallet>($"{key}").BalanceAsync())));
        await app.RunAsync();
        return 0;
    }
}

internal sealed class Wallet : Entity<long>
{
    public void Deposit(long amount) => State += amount;

    public void Transfer(string to, long amount)
    {
        State -= amount;
        Send<Wallet>(to).Deposit(amount);
    }

    [ReadOnly]
    public long Balance() => State;
}

/// <summary>Bills a period every two seconds, with a recurring timer or with one that it sets again each time.</summary>
internal sealed class Subscription : Entity<long>
{
    private static readonly TimeSpan period = TimeSpan.FromSeconds(2);

    public void Start(bool recurs)
    {
        if (recurs)
            Schedule<Subscription>("bill", Recurrence.Every(period, MissedOccurrences.FireAll)).Bill(recurs);
        else
            Schedule<Subscription>("bill", period).Bill(recurs);
    }

    public void Bill(bool recurs)
    {
        State++;
        Send<Invoice>($"{NewId()}").Collect($"{Key}/{State}");
        if (!recurs)
            Start(recurs);
    }
}

internal sealed class Invoice : Entity
{
    public void Collect(string period) => Run<Payments>().Charge(period);
}

/// <summary>Records each attempt as a file, whose name has the period and the identifier.</summary>
internal sealed class Payments(IConfiguration settings) : Effect
{
    public void Charge(string period) =>
        File.WriteAllBytes(Path.Combine(settings["Charges"]!, $"{period.Replace('/', '-')} {Id} {Guid.NewGuid()}"), []);
}
