using Npgsql;

namespace Divvy.PostgreSql.Connections;

/// <summary>Connections for a connection string, with a pool for each of its hosts. Thread-safe.</summary>
/// <remarks>Npgsql tries hosts one after another, so a silent first one delays every search by its timeout. This class
/// asks all hosts at once, and stays with the primary until that fails.</remarks>
internal sealed class OwnSource : IPrimarySource
{
    private const int ConnectTimeoutSeconds = 5;

    /// <summary>A search then ends without the silent hosts, so that the next one asks the others again.</summary>
    private static readonly TimeSpan searchFor = TimeSpan.FromSeconds(1.5);

    private readonly Lock gate = new();
    private readonly NpgsqlDataSource[] hosts;
    private readonly Task<Exception?>?[] probes;
    private volatile NpgsqlDataSource? primary;

    public OwnSource(NpgsqlConnectionStringBuilder settings)
    {
        var names = settings.Host!.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        hosts = Array.ConvertAll(names, name => NpgsqlDataSource.Create(SettingsOf(name, settings)));
        probes = new Task<Exception?>?[hosts.Length];
    }

    public async Task<NpgsqlConnection> OpenAsync()
    {
        var host = hosts is [var only] ? only : primary ?? await FindPrimaryAsync().ConfigureAwait(false);
        try
        {
            return await OpenAsync(host, mustWrite: hosts.Length > 1).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not ObjectDisposedException)
        {
            Interlocked.CompareExchange(ref primary, null, host);
            host.Clear();
            throw;
        }
    }

    public NpgsqlConnection? OpenBlocking() => (hosts is [var only] ? only : primary)?.OpenConnection();

    public void Reset()
    {
        primary = null;
        Array.ForEach(hosts, host => host.Clear());
    }

    public void Dispose() => Array.ForEach(hosts, host => host.Dispose());

    private static NpgsqlConnectionStringBuilder SettingsOf(string host, NpgsqlConnectionStringBuilder all)
    {
        // The store changes no setting of a session, and a reset would discard its query plans.
        var settings = new NpgsqlConnectionStringBuilder(all.ConnectionString) { Host = host, NoResetOnClose = true };
        settings.Remove("Target Session Attributes");
        if (!all.ShouldSerialize("Timeout"))
            settings.Timeout = ConnectTimeoutSeconds;
        return settings;
    }

    private static async Task<NpgsqlConnection> OpenAsync(NpgsqlDataSource host, bool mustWrite)
    {
        var connection = await host.OpenConnectionAsync().ConfigureAwait(false);
        if (await ConnectionCheck.RunAsync(connection).ConfigureAwait(false) || !mustWrite)
            return connection;
        await connection.DisposeAsync().ConfigureAwait(false);
        throw new PostgresException("not the primary", "ERROR", "ERROR", PostgresErrorCodes.ReadOnlySqlTransaction);
    }

    private async Task<NpgsqlDataSource> FindPrimaryAsync()
    {
        List<Task<Exception?>> pending = [];
        lock (gate)
        {
            for (var index = 0; index < hosts.Length; index++)
            {
                if (probes[index] is not { IsCompleted: false })
                    probes[index] = ProbeAsync(hosts[index]);
                pending.Add(probes[index]!);
            }
        }

        List<Exception> failures = [];
        var late = Task.Delay(searchFor);
        while (pending.Count > 0 && await Task.WhenAny([.. pending, late]).ConfigureAwait(false) != late)
        {
            if (primary is { } found)
                return found;
            var done = pending.Find(probe => probe.IsCompleted)!;
            pending.Remove(done);
            if (await done.ConfigureAwait(false) is { } failure)
                failures.Add(failure);
        }

        throw new AggregateException("No host is the primary.", failures);
    }

    /// <summary>A slow host still becomes the primary after its search has ended.</summary>
    private async Task<Exception?> ProbeAsync(NpgsqlDataSource host)
    {
        try
        {
            await Task.Yield();
            var connection = await OpenAsync(host, mustWrite: true).ConfigureAwait(false);
            await connection.DisposeAsync().ConfigureAwait(false);
            Interlocked.CompareExchange(ref primary, host, null);
            return null;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return failure;
        }
    }
}
