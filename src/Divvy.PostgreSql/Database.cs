using Npgsql;

namespace Divvy.PostgreSql;

/// <summary>Connections to the primary. Thread-safe.</summary>
/// <param name="source">The data source.</param>
/// <param name="isOwned">Whether it is disposed with this object.</param>
internal sealed class Database(NpgsqlDataSource source, bool isOwned) : IDisposable
{
    /// <summary>Runs on the first connection, and on later ones until it has succeeded.</summary>
    public Func<NpgsqlConnection, Task>? Prepare { get; set; }

    public async ValueTask<NpgsqlConnection> OpenAsync(CancellationToken cancellationToken)
    {
        // With several hosts, Npgsql would by default connect to a replica as well.
        var connection = await (source is NpgsqlMultiHostDataSource hosts
            ? hosts.OpenConnectionAsync(TargetSessionAttributes.Primary, cancellationToken)
            : source.OpenConnectionAsync(cancellationToken)).ConfigureAwait(false);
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

    /// <summary>After a failover, pooled connections can still lead to the former primary.</summary>
    public void Observe(Exception failure)
    {
        if (Failures.Find(failure)?.SqlState != PostgresErrorCodes.ReadOnlySqlTransaction)
            return;
        (source as NpgsqlMultiHostDataSource)?.ClearDatabaseStates();
        source.Clear();
    }

    public void Dispose()
    {
        if (isOwned)
            source.Dispose();
    }
}
