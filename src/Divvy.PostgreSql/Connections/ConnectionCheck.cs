using Npgsql;

namespace Divvy.PostgreSql.Connections;

/// <summary>Sends a small statement on a connection that comes from a pool.</summary>
/// <remarks>It finds a connection that a firewall has dropped before a write depends on it. It also carries the
/// <c>DISCARD ALL</c> that Npgsql puts before the first statement of a pooled connection. PgBouncer 1.18 releases its
/// server connection at the response to that, and if a large statement is then half sent, it reads the rest of it as
/// protocol messages.</remarks>
internal static class ConnectionCheck
{
    private static readonly TimeSpan timeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns whether the host accepts writes. If it throws, it has disposed the connection, or will.
    /// </summary>
    public static Task<bool> RunAsync(NpgsqlConnection connection) => LimitAsync(connection, QueryAsync(connection));

    /// <summary>Creates a statement for <see cref="LimitAsync"/>.</summary>
    public static NpgsqlCommand CommandOf(string sql, NpgsqlConnection connection) =>
        new(sql, connection) { CommandTimeout = 2 * (int)timeout.TotalSeconds };

    /// <summary>Waits briefly for a statement. If it throws, it has disposed the connection, or will.</summary>
    public static async Task<T> LimitAsync<T>(NpgsqlConnection connection, Task<T> check)
    {
        try
        {
            return await check.WaitAsync(timeout).ConfigureAwait(false);
        }
        catch
        {
            _ = DisposeAfterAsync(connection, check);
            throw;
        }
    }

    /// <summary>Leaves a statement to its own timeout. Cancelling it would need a connection to the same silent host,
    /// and can end the wait for a synchronous replica.</summary>
    public static async Task DisposeAfterAsync(NpgsqlConnection connection, Task statement)
    {
        await statement.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await connection.DisposeAsync().ConfigureAwait(false);
    }

    private static async Task<bool> QueryAsync(NpgsqlConnection connection)
    {
        const string Sql = "SELECT pg_catalog.current_setting('transaction_read_only') = 'off'";
        using var command = CommandOf(Sql, connection);
        return await command.ExecuteScalarAsync().ConfigureAwait(false) is true;
    }
}
