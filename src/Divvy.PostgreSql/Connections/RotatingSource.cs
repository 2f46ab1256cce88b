using Npgsql;

namespace Divvy.PostgreSql.Connections;

/// <summary>Connections whose user and password can change. When the database rejects a connection or denies a
/// statement, this class reads the connection string again, and takes its credentials. Thread-safe.</summary>
/// <remarks>It takes nothing else from the new string, because owners must not write what they have loaded from one
/// database to another.</remarks>
/// <param name="settings">The connection string at the start. This class changes it.</param>
/// <param name="readAgain">Reads the connection string as it is now.</param>
internal sealed class RotatingSource(
    NpgsqlConnectionStringBuilder settings, Func<NpgsqlConnectionStringBuilder> readAgain) : IPrimarySource
{
    private readonly Lock gate = new();
    private volatile OwnSource current = new(settings);
    private bool isDisposed;

    public async Task<NpgsqlConnection> OpenAsync()
    {
        var used = current;
        try
        {
            return await used.OpenAsync().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            // With several hosts, the failures of all are collected.
            if (failure is PostgresException or AggregateException && TryRead() is { } latest)
                UseCredentialsOf(latest);
            if (current == used)
                throw;
        }

        return await current.OpenAsync().ConfigureAwait(false);
    }

    public NpgsqlConnection? OpenBlocking() => current.OpenBlocking();

    /// <remarks>The sessions of a user that was dropped stay open, without any privilege.</remarks>
    public bool TryReplaceUser(NpgsqlConnection connection, Exception failure)
    {
        var isDenied = (failure as PostgresException)?.SqlState
            is PostgresErrorCodes.InsufficientPrivilege or PostgresErrorCodes.UndefinedObject;
        if (!isDenied || TryRead() is not { } latest || latest.Username == connection.UserName)
            return false;
        UseCredentialsOf(latest);
        return true;
    }

    public void Reset()
    {
        lock (gate)
            current.Reset();
    }

    public void Dispose()
    {
        lock (gate)
        {
            isDisposed = true;
            current.Dispose();
        }
    }

    private NpgsqlConnectionStringBuilder? TryRead()
    {
        try
        {
            return readAgain();
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The file may be half written, or the application's callback may throw. The rejection is reported instead.
            return null;
        }
    }

    private void UseCredentialsOf(NpgsqlConnectionStringBuilder latest)
    {
        lock (gate)
        {
            if (isDisposed || (latest.Username == settings.Username && latest.Password == settings.Password))
                return;
            // The default database has the name of the user.
            settings.Database ??= Environment.GetEnvironmentVariable("PGDATABASE") ?? settings.Username;
            settings.Username = latest.Username;
            settings.Password = latest.Password;
            var former = current;
            current = new(settings, former.Timelines);
            // Connections that are in use stay open until they are returned.
            former.Dispose();
        }
    }
}
