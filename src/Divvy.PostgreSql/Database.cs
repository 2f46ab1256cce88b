using Divvy.PostgreSql.Connections;
using Npgsql;

namespace Divvy.PostgreSql;

/// <summary>Connections to the primary of a database that has the store's schema. Thread-safe.</summary>
/// <param name="source">It is disposed with this object.</param>
internal sealed class Database(IPrimarySource source) : IDisposable
{
    /// <summary>Runs on the first connection, and on later ones until it has succeeded.</summary>
    public Func<NpgsqlConnection, Task>? Prepare { get; set; }

    public async ValueTask<NpgsqlConnection> OpenAsync()
    {
        var connection = await source.OpenAsync().ConfigureAwait(false);
        try
        {
            await (Prepare?.Invoke(connection) ?? Task.CompletedTask).ConfigureAwait(false);
            Prepare = null;
            return connection;
        }
        catch
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <inheritdoc cref="IPrimarySource.OpenBlocking"/>
    public NpgsqlConnection? OpenBlocking() => source.OpenBlocking();

    /// <inheritdoc cref="IPrimarySource.ReturnAsync"/>
    public ValueTask ReturnAsync(NpgsqlConnection connection) => source.ReturnAsync(connection);

    /// <inheritdoc cref="IPrimarySource.TryReplaceUser"/>
    public bool TryReplaceUser(NpgsqlConnection connection, Exception failure) =>
        source.TryReplaceUser(connection, failure);

    /// <summary>After a failover, pooled connections can still lead to the former primary.</summary>
    public void Observe(Exception failure)
    {
        if (failure is TimeoutException
            || Failures.Find(failure)?.SqlState == PostgresErrorCodes.ReadOnlySqlTransaction)
            source.Reset();
    }

    public void Dispose() => source.Dispose();
}
