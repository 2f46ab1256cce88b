using Npgsql;
using static Divvy.PostgreSql.Commands;

namespace Divvy.PostgreSql;

/// <summary>One attempt to migrate schema 2 to schema 3, while instances of any version use it.</summary>
/// <remarks>Each table gets its primary key in a transaction of its own, because reads and commits lock the tables in
/// opposite orders. Every step is idempotent, so a later attempt continues after a failure or a crash.</remarks>
internal sealed class KeyMigration(Statements sql, NpgsqlConnection connection)
{
    /// <summary>Whether an index is built on a large table, which can take minutes.</summary>
    public bool MayTakeLong { get; init; }

    /// <summary>Says why an instance must leave the migration to an administrator; null: it need not.</summary>
    public async Task<string?> FindObstacleAsync()
    {
        var tables = await connection.QueryAsync(
            """
            SELECT pg_has_role(c.relowner, 'USAGE'), EXISTS (
                SELECT FROM pg_catalog.pg_publication_tables WHERE schemaname = n.nspname AND tablename = c.relname)
            FROM pg_catalog.pg_namespace n JOIN pg_catalog.pg_class c ON c.relnamespace = n.oid
            WHERE n.nspname = $1 AND c.relname IN ('entries', 'fences', 'clusters', 'migrations')
            """,
            row => (IsOwned: row.GetBoolean(0), IsPublished: row.GetBoolean(1)),
            Of(sql.Name)).ConfigureAwait(false);
        if (tables.Exists(table => !table.IsOwned))
            return "its tables belong to another role";
        return tables.Exists(table => table.IsPublished)
            ? "its tables are published for logical replication, and a subscriber would stop at the change"
            : null;
    }

    /// <summary>Says why another attempt is needed; null: the schema has version 3.</summary>
    /// <exception cref="PostgresException">A statement has failed for another reason than other sessions.</exception>
    public async Task<string?> TryAsync(CancellationToken cancellationToken)
    {
        if (await IsDoneAsync().ConfigureAwait(false))
            return null;
        try
        {
            foreach (var key in PrimaryKey.All)
            {
                if (await TryAddAsync(key, cancellationToken).ConfigureAwait(false) is { } reason)
                    return reason;
            }

            await connection.RunTransactionAsync(PostgreSqlSchema.Migration(3, sql.Schema)).ConfigureAwait(false);
            return null;
        }
        catch (PostgresException race) when (IsRace(race))
        {
            var isDone = await IsDoneAsync().ConfigureAwait(false);
            return isDone ? null : "another session, such as a backup, has locked a table";
        }
    }

    private static bool IsRace(PostgresException failure) => failure
        is { SqlState: PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.DeadlockDetected }
        or { SqlState: PostgresErrorCodes.DuplicateTable }
        or { SqlState: PostgresErrorCodes.UniqueViolation, TableName: "migrations" };

    private async Task<bool> IsDoneAsync() =>
        await new SchemaCheck(sql, connection).ReadVersionAsync().ConfigureAwait(false) >= 3;

    private async Task<string?> TryAddAsync(PrimaryKey key, CancellationToken cancellationToken)
    {
        var (isBuilding, needsBuild, hasInvalidIndex) = await InspectAsync(key).ConfigureAwait(false);
        if (isBuilding)
            return $"another session is building an index on '{key.Table}'";
        if (needsBuild && !MayTakeLong)
            return $"the table '{key.Table}' is large";
        if (needsBuild && hasInvalidIndex)
        {
            var drop = $"DROP INDEX CONCURRENTLY IF EXISTS {sql.Schema}.{key.Name}";
            await RunLongAsync(drop, cancellationToken).ConfigureAwait(false);
        }

        if (needsBuild)
            await RunLongAsync(key.BuildConcurrently(sql.Schema), cancellationToken).ConfigureAwait(false);

        // No request waits behind the first lock. Autovacuum gives it up after a second.
        var lockTable = $"LOCK TABLE {sql.Schema}.{key.Table} IN SHARE UPDATE EXCLUSIVE MODE";
        await connection.RunTransactionAsync(
        [
            $"DO $$ BEGIN SET LOCAL lock_timeout = '2s'; {lockTable}; {PrimaryKey.LimitLockWait}; END $$",
            key.Add(sql.Schema),
        ]).ConfigureAwait(false);
        return null;
    }

    /// <summary>A build that was interrupted leaves an invalid index.</summary>
    private async Task<(bool IsBuilding, bool NeedsBuild, bool HasInvalidIndex)> InspectAsync(PrimaryKey key)
    {
        var rows = await connection.QueryAsync(
            """
            SELECT EXISTS (
                    SELECT FROM pg_catalog.pg_stat_progress_create_index JOIN pg_catalog.pg_locks USING (pid)
                    WHERE datname = current_database() AND relation = $1::regclass),
                pg_relation_size($1::regclass) > $3 AND NOT EXISTS (
                    SELECT FROM pg_catalog.pg_index
                    WHERE indrelid = $1::regclass AND indisvalid AND (indisprimary OR indexrelid = to_regclass($2))),
                EXISTS (SELECT FROM pg_catalog.pg_index WHERE indexrelid = to_regclass($2) AND NOT indisvalid)
            """,
            row => (row.GetBoolean(0), row.GetBoolean(1), row.GetBoolean(2)),
            Of($"{sql.Schema}.{key.Table}"),
            Of($"{sql.Schema}.{key.Name}"),
            Of(PrimaryKey.MaxLockedBytes)).ConfigureAwait(false);
        return rows[0];
    }

    /// <summary>Runs a statement that allows no transaction, without the session's <c>statement_timeout</c>.</summary>
    /// <remarks>A pooler keeps one batch on one session, and the barriers restore the timeout after a failure too.
    /// </remarks>
    private async Task RunLongAsync(string statement, CancellationToken cancellationToken)
    {
        var limit = await connection.QueryAsync("SHOW statement_timeout", row => row.GetString(0))
            .ConfigureAwait(false);
        using var batch = connection.CreateBatch();
        batch.Timeout = LongTimeoutSeconds;
        batch.EnableErrorBarriers = true;
        batch.BatchCommands.Add(new(statement));
        if (limit is not ["0"])
        {
            batch.BatchCommands.Insert(0, new NpgsqlBatchCommand("SET statement_timeout = 0"));
            batch.BatchCommands.Add(
                new("SELECT set_config('statement_timeout', $1, false)") { Parameters = { Of(limit[0]) } });
        }

        await batch.ExecuteNonQueryAsync(cancellationToken).ConfigureAwait(false);
    }
}
