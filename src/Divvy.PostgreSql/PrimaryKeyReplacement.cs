using Microsoft.Extensions.Logging;
using Npgsql;
using static Divvy.PostgreSql.Commands;

namespace Divvy.PostgreSql;

/// <summary>Replaces the primary keys of a migrated schema with the plain indexes of a new one, or warns that an
/// administrator has to (decision 9 in docs/design/decisions).</summary>
/// <remarks>It is not part of the migration, because commits that are running then still need the primary key.
/// </remarks>
internal sealed partial class PrimaryKeyReplacement(Statements sql, ILogger logger)
{
    /// <summary>Writes wait while the index is built, which takes less than a second at this size.</summary>
    private const long MaxTableBytes = 32 << 20;

    /// <summary>Shorter than PostgreSQL's <c>deadlock_timeout</c>, so a deadlock ends this and not a request.
    /// </summary>
    private const string LockTimeout = "300ms";

    public async Task RunAsync(NpgsqlConnection connection)
    {
        if (await InspectAsync(connection).ConfigureAwait(false) is not [var mayReplace])
            return;
        if (mayReplace)
            await TryReplaceAsync(connection).ConfigureAwait(false);
        if (await InspectAsync(connection).ConfigureAwait(false) is not [])
            LogPrimaryKeysRemain(logger, sql.Name);
    }

    /// <summary>Returns no row if the keys are gone, and otherwise whether this instance may replace them. A
    /// subscriber of logical replication may rely on them.</summary>
    private Task<List<bool>> InspectAsync(NpgsqlConnection connection) => connection.QueryAsync(
        """
        SELECT bool_and(pg_has_role(c.relowner, 'USAGE') AND pg_relation_size(c.oid) <= $2 AND NOT EXISTS (
            SELECT FROM pg_catalog.pg_publication_tables WHERE schemaname = n.nspname AND tablename = c.relname))
        FROM pg_catalog.pg_namespace n
            JOIN pg_catalog.pg_class c ON c.relnamespace = n.oid AND c.relname IN ('entries', 'fences')
            JOIN pg_catalog.pg_constraint k ON k.conrelid = c.oid AND k.contype = 'p'
        WHERE n.nspname = $1 HAVING count(*) > 0
        """,
        row => row.GetBoolean(0),
        Of(sql.Name),
        Of(MaxTableBytes));

    private async Task TryReplaceAsync(NpgsqlConnection connection)
    {
        const string Plain = "WITH (deduplicate_items = off)";
        try
        {
            await connection.RunTransactionAsync(
            [
                $"SELECT set_config('lock_timeout', '{LockTimeout}', true)",
                $"ALTER TABLE {sql.Schema}.fences REPLICA IDENTITY FULL, DROP CONSTRAINT fences_pkey",
                $"ALTER TABLE {sql.Schema}.entries REPLICA IDENTITY FULL, DROP CONSTRAINT entries_pkey",
                $"CREATE INDEX fences_range ON {sql.Schema}.fences (namespace, first_hash) {Plain}",
                $"CREATE INDEX entries_key ON {sql.Schema}.entries (namespace, hash, key, name) {Plain}",
            ]).ConfigureAwait(false);
            LogReplaced(logger, sql.Name);
        }
        catch (PostgresException failure) when (connection.State == System.Data.ConnectionState.Open)
        {
            // A backup holds a lock, another instance was first, or an administrator has begun the same work.
            LogNotReplaced(logger, failure, sql.Name);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Schema {Schema} in PostgreSQL still has the primary keys of version 1, so writes slow down while"
            + " a backup runs. To replace them without blocking writes, see 'Upgrading' in the guide to PostgreSQL.")]
    private static partial void LogPrimaryKeysRemain(ILogger logger, string schema);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "The primary keys of schema {Schema} in PostgreSQL were replaced with plain indexes.")]
    private static partial void LogReplaced(ILogger logger, string schema);

    [LoggerMessage(
        Level = LogLevel.Debug, Message = "The primary keys of schema {Schema} in PostgreSQL were not replaced.")]
    private static partial void LogNotReplaced(ILogger logger, Exception failure, string schema);
}
