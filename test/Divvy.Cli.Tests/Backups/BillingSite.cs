using Divvy.Entities;
using Divvy.Node;
using Divvy.TestKit;
using Divvy.TestKit.Databases;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Cli.Tests.Backups;

/// <summary>One node with the namespace <c>game</c>, and a shell in which an operator follows the manual.</summary>
/// <param name="database">Where the values are; null: in the node's store.</param>
/// <param name="hasDisk">Whether the node has a data directory.</param>
internal sealed class BillingSite(Postgres? database = null, bool hasDisk = true) : IAsyncDisposable
{
    /// <summary>The row for the timer of <see cref="StartWithDueTimerAsync"/>.</summary>
    public const string DueTimer = "overdue +1 +timer +Bill";

    private readonly int port = FreePort.Probe();
    private WebApplication? node;

    public TempDirectory Folder { get; } = new("backups");

    public string Admin { get; } = $"127.0.0.1:{FreePort.Probe()}";

    public Dictionary<string, string?> Variables { get; } = database?.ClientVariables() ?? [];

    public EntityRef<Bill> Bill => node!.Services.GetRequiredService<EntityClient>().Get<Bill>("ann");

    public async Task StartAsync(bool holdsWork = false)
    {
        var builder = TestApplication.CreateBuilder();
        string[] settings =
        [
            "Node:Name=n1", $"Node:Address=127.0.0.1:{port}", $"Node:Admin={Admin}", "Node:Shards=2", "Node:SessionTtl=10s",
            "DrainTimeout=00:00:01", "DrainLinger=00:00:00", $"Entities:IsPaused={holdsWork}", "Entities:CallTimeout=00:01:30",
            hasDisk ? $"Node:DataDirectory={Folder.File("data")}" : "Node:Diskless=true",
        ];
        foreach (var setting in settings.Select(setting => setting.Split('=', 2)))
            builder.Configuration[$"Divvy:{setting[0]}"] = setting[1];
        if (database is not null)
            builder.Configuration["Divvy:Store:ConnectionString"] = database.Connection;
        builder.AddShardNode("game").Services.AddEntity<Bill>();
        node = builder.Build();
        await node.StartAsync().Within("the node's start");
    }

    /// <summary>Stores 5, and a timer that adds 100. A setting holds the timer back, so a backup has no pause.</summary>
    public async Task StartWithDueTimerAsync()
    {
        await StartAsync(holdsWork: true);
        await Bill.AddAsync(5);
        await Bill.AddSoonAsync(100);
    }

    public async Task StopAsync()
    {
        await using var running = node;
        node = null;
        await (running?.StopAsync() ?? Task.CompletedTask);
    }

    /// <summary>Starts on restored data, and checks that the timer fires only after the manual's last step.</summary>
    public async Task ReviewAndResumeAsync()
    {
        await StartAsync();
        (await Bill.AddAsync(0)).ShouldBe(5);
        (await RunAsync("divvy ns list")).ShouldContain("game (paused)");
        (await Bill.AddAsync(0)).ShouldBe(5);
        (await RunAsync(Recipe.Under("What runs again").Single())).ShouldMatch("due +1 +timer +Bill +Add");
        await Eventually.Until(async () => await Bill.AddAsync(0) == 105, "the timer");
    }

    /// <summary>Runs commands of the manual with this site's addresses and directories, and returns their output.</summary>
    public Task<string> RunAsync(string script)
    {
        var own = script.Replace("10.0.0.1-7400", "n1").Replace("10.0.0.1:7400", $"127.0.0.1:{port}")
            .Replace("/var/lib/game", "data").Replace("/var/lib/divvy-new", "data").Replace("/var/lib/divvy", "data");
        var variables = new Dictionary<string, string?>(Variables)
        {
            ["E"] = Admin,
            ["P"] = $"n1=http://127.0.0.1:{port}",
            ["DIVVY_SERVER"] = Admin,
            ["DIVVY_DATABASE"] = database?.Connection,
        };
        return ChildProcess.RunAsync("bash", ["-ec", $"cd \"$0\"; PATH=$1:$PATH\n{own}", Folder.Path, AppContext.BaseDirectory], variables);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Folder.Dispose();
    }
}

public sealed class Bill : Entity<int>
{
    public int Add(int amount) => State += amount;

    public void AddSoon(int amount)
    {
        Schedule<Bill>("soon", TimeSpan.FromMilliseconds(1)).Add(amount);
        Schedule<Bill>("not due", TimeSpan.FromDays(1)).Add(amount);
    }
}
