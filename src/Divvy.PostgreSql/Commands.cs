using Divvy.Client.Storage;
using Npgsql;

namespace Divvy.PostgreSql;

/// <summary>Runs statements, with one transaction for each call.</summary>
internal static class Commands
{
    /// <summary>For statements that read a whole table.</summary>
    public const int LongTimeoutSeconds = 6 * 3600;

    private const int TimeoutSeconds = 10;

    public static NpgsqlParameter Of<T>(T value) => new NpgsqlParameter<T> { TypedValue = value };

    /// <summary>Returns when the transaction has ended.</summary>
    public static async Task<List<T>> QueryAsync<T>(
        this NpgsqlConnection connection, string sql, Func<NpgsqlDataReader, T> read, params NpgsqlParameter[] values)
    {
        using var command = new NpgsqlCommand(sql, connection) { CommandTimeout = TimeoutSeconds };
        foreach (var value in values)
            command.Parameters.Add(value);
        var reader = await command.ExecuteReaderAsync().ConfigureAwait(false);
        await using (reader.ConfigureAwait(false))
        {
            var rows = new List<T>();
            while (await reader.ReadAsync().ConfigureAwait(false))
                rows.Add(read(reader));
            // The commit comes after the rows, and disposing the reader would ignore its timeout.
            await reader.NextResultAsync().ConfigureAwait(false);
            return rows;
        }
    }

    /// <summary>Sends the statements as one batch.</summary>
    public static async Task RunTransactionAsync(this NpgsqlConnection connection, IEnumerable<string> statements)
    {
        using var batch = connection.CreateBatch();
        foreach (var statement in statements)
            batch.BatchCommands.Add(new NpgsqlBatchCommand(statement));
        await batch.ExecuteNonQueryAsync().ConfigureAwait(false);
    }

    /// <summary>Calls a function that writes, and returns its array.</summary>
    /// <remarks>If the wait for a synchronous replica is cancelled, by a timeout or an administrator, PostgreSQL
    /// reports success with a warning, although a failover would lose the commit.</remarks>
    public static async Task<long[]> WriteAsync(
        this NpgsqlConnection connection, string sql, params NpgsqlParameter[] values)
    {
        var (start, isReplicated) = (TimeProvider.System.GetTimestamp(), true);
        NoticeEventHandler onNotice = (_, notice) => isReplicated &= notice.Notice.Routine != "SyncRepWaitForLSN";
        connection.Notice += onNotice;
        try
        {
            var rows = await connection.QueryAsync(sql, row => row.GetFieldValue<long[]>(0), values)
                .ConfigureAwait(false);
            // A role's settings can suppress the warning.
            return isReplicated && TimeProvider.System.GetElapsedTime(start).TotalSeconds < TimeoutSeconds - 0.1
                ? rows[0]
                : throw new ShardStoreException(
                    ShardStoreFailure.OutcomeUnknown, "PostgreSQL's synchronous replica has not confirmed a commit.");
        }
        finally
        {
            connection.Notice -= onNotice;
        }
    }
}
