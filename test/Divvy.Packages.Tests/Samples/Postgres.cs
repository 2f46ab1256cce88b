using Divvy.TestKit;
using Npgsql;

namespace Divvy.Packages.Tests.Samples;

/// <summary>A real PostgreSQL on a free port, for one class of tests.</summary>
public sealed class Postgres : IAsyncLifetime
{
    // Not under TMPDIR, which the server's user may be unable to enter.
    private readonly string folder = Path.Combine("/tmp", $"divvy-postgres-{Guid.NewGuid():N}");
    private readonly int port = FreePort.Probe();
    private ChildProcess? server;

    public string Connection => $"Host=127.0.0.1;Port={port};Username=postgres;GSS Encryption Mode=Disable";

    public async Task InitializeAsync()
    {
        if (InstalledFactAttribute.Find("initdb") is null)
            return;
        await using var init = Start("initdb", "-U", "postgres", "-A", "trust", "-E", "UTF8", "--no-locale", "--no-sync");
        (await init.WaitForExitAsync()).ShouldBe(0, init.Tail());
        server = Start("postgres", "-h", "127.0.0.1", "-p", $"{port}", "-k", "", "-F");
        await server.WaitForLineAsync(line => line.Contains("ready to accept connections"), "ready");
    }

    /// <summary>The first value of the answer, as text.</summary>
    public async Task<string> AskAsync(string sql)
    {
        await using var database = NpgsqlDataSource.Create(Connection);
        await using var command = database.CreateCommand(sql);
        return $"{await command.ExecuteScalarAsync()}";
    }

    public async Task DisposeAsync()
    {
        if (server is null)
            return;
        await using (server)
        {
            server.Terminate();
            await server.WaitForExitAsync();
        }
        Directory.Delete(folder, recursive: true);
    }

    private ChildProcess Start(string program, params string[] arguments)
    {
        // PostgreSQL does not run as root.
        string[] user = Environment.IsPrivilegedProcess ? ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"] : [];
        string[] line = [.. user, InstalledFactAttribute.Find(program)!, "-D", folder, .. arguments];
        return ChildProcess.Start(line[0], line[1..], workingDirectory: "/");
    }
}
