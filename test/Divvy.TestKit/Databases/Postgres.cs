using Shouldly;
using Xunit;

namespace Divvy.TestKit.Databases;

/// <summary>A real PostgreSQL on a free port. The user <c>postgres</c> needs no password; all others do.</summary>
public sealed class Postgres : IAsyncLifetime, IAsyncDisposable
{
    // Not under TMPDIR, which the server's user may be unable to enter.
    private readonly string folder = Path.Combine("/tmp", $"divvy-postgres-{Guid.NewGuid():N}");
    private ChildProcess? server;

    public int Port { get; } = FreePort.Probe();

    /// <summary>A busy machine can need more than Divvy's five seconds to connect. <see cref="ConnectionTo"/> keeps those.</summary>
    public string Connection => $"{ConnectionTo($"127.0.0.1:{Port}")};Timeout=60";

    /// <summary>Settings as <c>name=value</c>. By default it does not sync, which only a crash of the machine shows.</summary>
    public string[] Settings { get; init; } = ["fsync=off"];

    public Dictionary<string, string?> Variables { get; } = [];

    /// <summary>The data directory. Paths that begin with it and a dot are deleted with it.</summary>
    public string Folder => folder;

    /// <summary>The environment in which a script finds PostgreSQL's programs, and they find this server.</summary>
    public Dictionary<string, string?> ClientVariables() => new()
    {
        ["PATH"] = $"{Path.GetDirectoryName(InstalledFactAttribute.Find("initdb"))}:{Environment.GetEnvironmentVariable("PATH")}",
        ["PGHOST"] = "127.0.0.1",
        ["PGPORT"] = $"{Port}",
        ["PGUSER"] = "postgres",
        ["PGDATABASE"] = "postgres",
    };

    public static string ConnectionTo(string hosts, string user = "postgres") =>
        $"Host={hosts};Username={user};Database=postgres;GSS Encryption Mode=Disable";

    /// <summary>Starts one of PostgreSQL's or PgBouncer's programs, which do not run as root.</summary>
    public static ChildProcess Start(string program, string[] arguments, Dictionary<string, string?>? variables = null)
    {
        string[] user = Environment.IsPrivilegedProcess ? ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"] : [];
        string[] line = [.. user, InstalledFactAttribute.Find(program)!, .. arguments];
        return ChildProcess.Start(line[0], line[1..], variables, workingDirectory: "/");
    }

    public async Task InitializeAsync()
    {
        if (InstalledFactAttribute.Find("initdb") is null)
            return;
        await RunAsync("initdb", "-U", "postgres", "-E", "UTF8", "--no-locale", "--no-sync");
        await File.WriteAllLinesAsync(
            Path.Combine(folder, "pg_hba.conf"),
            ["local all postgres trust", "host all,replication postgres 127.0.0.1/32 trust", "host all all 127.0.0.1/32 scram-sha-256"]);
        await StartAsync();
    }

    /// <summary>Starts as a new streaming replica, whatever data it had.</summary>
    public async Task FollowAsync(Postgres primary)
    {
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
        await RunAsync("pg_basebackup", "-h", "127.0.0.1", "-p", $"{primary.Port}", "-U", "postgres", "-R", "-N", "-c", "fast");
        await StartAsync();
    }

    /// <summary>Starts PgBouncer in transaction mode in front of this server.</summary>
    public async Task<ChildProcess> StartPgBouncerAsync(int port, int poolSize)
    {
        var settings = $"{folder}-pgbouncer.ini";
        await File.WriteAllLinesAsync(settings,
        [
            "[databases]", $"postgres = host=127.0.0.1 port={Port} user=postgres", "[pgbouncer]", "listen_addr = 127.0.0.1",
            $"listen_port = {port}", "unix_socket_dir =", "auth_type = any", "pool_mode = transaction", $"default_pool_size = {poolSize}",
            "server_login_retry = 1",
        ]);
        var pooler = Start("pgbouncer", [settings]);
        await pooler.WaitForLineAsync(line => line.Contains("process up"), "PgBouncer");
        File.Delete(settings);
        return pooler;
    }

    public async Task PromoteAsync() => (await AskAsync("SELECT pg_promote()")).ShouldBe("t");

    public async Task StartAsync()
    {
        string[] settings = ["lc_messages=C", .. Settings];
        server = Start(
            "postgres",
            ["-D", folder, "-h", "127.0.0.1", "-p", $"{Port}", "-k", "", .. settings.Select(setting => $"--{setting}")],
            Variables);
        await server.WaitForLineAsync(line => line.Contains("is ready to accept"), "ready");
    }

    /// <param name="isCrash">All its processes end at once, and the next start recovers from the log.</param>
    public async Task StopAsync(bool isCrash = false)
    {
        if (server is null)
            return;
        await using var running = server;
        server = null;
        await RunAsync("pg_ctl", "stop", "-W", "-m", isCrash ? "immediate" : "fast");
        await running.WaitForExitAsync();
    }

    /// <summary>The result as psql prints it without decoration.</summary>
    public async Task<string> AskAsync(string sql) => (await ChildProcess.RunAsync(
        InstalledFactAttribute.Find("psql")!,
        ["-h", "127.0.0.1", "-p", $"{Port}", "-U", "postgres", "-XqAt", "-v", "ON_ERROR_STOP=1", "-c", sql])).Trim();

    public async Task DisposeAsync()
    {
        await StopAsync(isCrash: true);
        if (!Directory.Exists(folder))
            return;
        foreach (var own in Directory.GetDirectories(Path.GetDirectoryName(folder)!, $"{Path.GetFileName(folder)}*"))
            Directory.Delete(own, recursive: true);
    }

    async ValueTask IAsyncDisposable.DisposeAsync() => await DisposeAsync();

    private async Task RunAsync(string program, params string[] arguments)
    {
        await using var run = Start(program, ["-D", folder, .. arguments]);
        (await run.WaitForExitAsync()).ShouldBe(0, run.Tail());
    }
}
