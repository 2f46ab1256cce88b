using Divvy.TestKit;
using Divvy.TestKit.Databases;

namespace Divvy.PostgresBench.GoingBack;

/// <summary>Takes a running service back in time, or to the other engine, as docs/operate/backup.md describes it.</summary>
internal sealed class Losses(BillingFleet fleet, string folder) : DisposableGroup
{
    /// <summary>Several periods are billed in this time.</summary>
    private static readonly TimeSpan lostTime = TimeSpan.FromSeconds(5);

    private Postgres primary = null!;
    private Postgres spare = null!;

    private string Connection => Postgres.ConnectionTo($"127.0.0.1:{primary.Port},127.0.0.1:{spare.Port}");

    public async Task StartAsync()
    {
        string[] settings = ["fsync=off", "wal_keep_size=512MB"];
        primary = Own(new Postgres { Settings = settings });
        spare = Own(new Postgres { Settings = settings });
        await primary.InitializeAsync();
        fleet.Connection = Connection;
        fleet.ReplaceDisks();
        await fleet.StartAsync();
    }

    /// <summary>The nodes keep running.</summary>
    public async Task FailOverAsync(TimeSpan lag)
    {
        await spare.FollowAsync(primary);
        await Task.Delay(TimeSpan.FromSeconds(1));
        await spare.StopAsync();
        await Task.Delay(lag);
        await primary.StopAsync(isCrash: true);
        await spare.StartAsync();
        await spare.PromoteAsync();
        (primary, spare) = (spare, primary);
    }

    public async Task RestoreDumpAsync()
    {
        var dump = Path.Combine(folder, "dump");
        await RunClientAsync("pg_dump", "--schema=divvy", "--format=custom", $"--file={dump}");
        await LoseAsync();
        await primary.AskAsync("DROP SCHEMA divvy CASCADE");
        await RunClientAsync("pg_restore", "--single-transaction", dump);
        await AcceptAsync();
    }

    /// <summary>A base backup replays the former server's log up to a time.</summary>
    public async Task RecoverToATimeAsync()
    {
        await spare.FollowAsync(primary);
        var target = await primary.AskAsync("SELECT now() + interval '3 seconds'");
        await spare.AskAsync($"ALTER SYSTEM SET recovery_target_time = '{target}'");
        await spare.AskAsync("ALTER SYSTEM SET recovery_target_action = 'promote'");
        await spare.StopAsync();
        await Task.Delay(TimeSpan.FromSeconds(2));
        await LoseAsync();
        await spare.StartAsync();
        await Eventually.Until(async () => await spare.AskAsync("SELECT pg_is_in_recovery()") == "f", "the end of the recovery");
        await spare.AskAsync("ALTER SYSTEM RESET ALL");
        await primary.StopAsync(isCrash: true);
        (primary, spare) = (spare, primary);
        await AcceptAsync();
    }

    public async Task RestoreSnapshotAsync()
    {
        var backup = Path.Combine(folder, $"{Guid.NewGuid():N}.db");
        await Cluster.RunDivvyAsync("store", "snapshot", "save", backup, "--endpoints", fleet.Admin);
        await LoseAsync();
        await fleet.RestoreAsync(backup);
        await fleet.AdministerAsync("ns", "resume", Cluster.Space);
    }

    /// <param name="stopTraffic">No request must reach the new cluster before it has the values.</param>
    public async Task ChangeEngineAsync(Func<Task> stopTraffic)
    {
        var export = Path.Combine(folder, $"{Guid.NewGuid():N}.jsonl");
        await fleet.AdministerAsync("ns", "pause", Cluster.Space, "--writes");
        await fleet.AdministerAsync("values", "export", export, "-n", Cluster.Space);
        await fleet.KillAsync();
        await stopTraffic();
        await primary.AskAsync("DROP SCHEMA IF EXISTS divvy CASCADE");
        fleet.Connection = fleet.Connection is "" ? Connection : "";
        fleet.ReplaceDisks();
        await fleet.StartAsync();
        await fleet.AdministerAsync("values", "import", export, "-n", Cluster.Space, "--pause");
        await fleet.AdministerAsync("ns", "resume", Cluster.Space);
    }

    private async Task LoseAsync()
    {
        await Task.Delay(lostTime);
        await fleet.KillAsync();
    }

    private async Task AcceptAsync()
    {
        await Cluster.RunDivvyAsync("database", "accept", Cluster.Space, "--pause", "--connection", primary.Connection);
        await fleet.StartAsync();
        await fleet.AdministerAsync("ns", "resume", Cluster.Space);
    }

    private Task<string> RunClientAsync(string program, params string[] arguments) => ChildProcess.RunAsync(
        InstalledFactAttribute.Find(program)!, ["-h", "127.0.0.1", "-p", $"{primary.Port}", "-U", "postgres", "-d", "postgres", .. arguments]);
}
