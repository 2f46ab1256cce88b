using Divvy.Client.Storage;
using Microsoft.Extensions.Logging;
using Npgsql;
using static Divvy.PostgreSql.Commands;

namespace Divvy.PostgreSql;

/// <summary>Checks the database, and creates or migrates the schema. Any number of instances can do so at once.
/// </summary>
internal sealed partial class SchemaInstaller(Statements sql, ILogger logger)
{
    private const int MaxAttempts = 5;

    /// <summary>The encoding in which PostgreSQL stores any bytes, and cannot read all JSON.</summary>
    private const string Unchecked = "SQL_ASCII";

    private int isWarned;

    /// <exception cref="ShardStoreException">The database cannot be used.</exception>
    public async Task RunAsync(NpgsqlConnection connection)
    {
        var encoding = await CheckSettingsAsync(connection).ConfigureAwait(false);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await MigrateAsync(connection, encoding).ConfigureAwait(false);
                break;
            }
            catch (PostgresException race) when (attempt < MaxAttempts && IsDuplicate(race))
            {
                // Another instance was first, and has committed.
            }
        }

        // Statements that change no row still need their privileges.
        foreach (var table in PostgreSqlSchema.WrittenTables)
        {
            var name = $"{sql.Schema}.{table}";
            await connection.RunTransactionAsync(
            [
                $"INSERT INTO {name} SELECT * FROM {name} WHERE false",
                $"UPDATE {name} SET namespace = namespace WHERE false",
                $"DELETE FROM {name} WHERE false",
            ]).ConfigureAwait(false);
        }

        await new PrimaryKeyReplacement(sql, logger).RunAsync(connection).ConfigureAwait(false);
    }

    private static bool IsDuplicate(PostgresException failure) => failure.SqlState
        is PostgresErrorCodes.UniqueViolation or PostgresErrorCodes.DuplicateSchema or PostgresErrorCodes.DuplicateTable
        or PostgresErrorCodes.DuplicateObject or PostgresErrorCodes.SerializationFailure;

    private static ShardStoreException WrongEncoding(string? encoding) => new(
        ShardStoreFailure.Refused,
        $"The PostgreSQL database has the encoding {encoding}, but needs UTF8. Create one with: CREATE DATABASE name"
            + " ENCODING 'UTF8' TEMPLATE template0");

    /// <summary>Returns the database's encoding.</summary>
    private async Task<string?> CheckSettingsAsync(NpgsqlConnection connection)
    {
        var settings = await connection.QueryAsync(
            "SELECT name, setting FROM pg_catalog.pg_settings"
                + " WHERE name IN ('server_encoding', 'fsync', 'synchronous_commit')",
            row => (Name: row.GetString(0), Value: row.GetString(1))).ConfigureAwait(false);
        var encoding = settings.Find(one => one.Name == "server_encoding").Value;
        if (encoding is not (null or "UTF8" or Unchecked))
            throw WrongEncoding(encoding);
        if (settings.Find(one => one.Value == "off").Name is { } name && Interlocked.Exchange(ref isWarned, 1) == 0)
            LogNotDurable(logger, name);
        return encoding;
    }

    private async Task MigrateAsync(NpgsqlConnection connection, string? encoding)
    {
        // The catalog shows them even to a user without privileges.
        var found = await connection.QueryAsync(
            "SELECT c.oid IS NOT NULL FROM pg_catalog.pg_namespace n LEFT JOIN pg_catalog.pg_class c"
                + " ON c.relnamespace = n.oid AND c.relname = 'migrations' WHERE n.nspname = $1",
            row => row.GetBoolean(0),
            Of(sql.Name)).ConfigureAwait(false);
        var (version, readableBy) = found is [true]
            ? (await connection.QueryAsync(
                $"SELECT coalesce(max(version), 0), coalesce(max(readable_by), 0) FROM {sql.Schema}.migrations",
                row => (row.GetInt64(0), row.GetInt64(1))).ConfigureAwait(false))[0]
            : (0, 0);
        if (readableBy > PostgreSqlSchema.Version)
        {
            throw new ShardStoreException(
                ShardStoreFailure.Refused,
                $"The store's schema has version {version}, which is too new for this Divvy.PostgreSql: upgrade it.");
        }

        // Earlier versions have accepted this encoding, and their values must stay readable.
        if (encoding == Unchecked && version == 0)
            throw WrongEncoding(encoding);
        if (encoding == Unchecked)
            LogUncheckedEncoding(logger);

        // Even with IF NOT EXISTS, creating a schema needs a privilege that using one does not.
        string[] first = found is [] ? [PostgreSqlSchema.CreateSchema(sql.Schema)] : [];
        for (var next = version + 1; next <= PostgreSqlSchema.Version; next++, first = [])
        {
            try
            {
                await connection.RunTransactionAsync([.. first, .. PostgreSqlSchema.Migration((int)next, sql.Schema)])
                    .ConfigureAwait(false);
            }
            catch (PostgresException denied)
                when (next > 1 && denied.SqlState == PostgresErrorCodes.InsufficientPrivilege)
            {
                throw new ShardStoreException(
                    ShardStoreFailure.Refused,
                    $"The store's schema has version {next - 1}, and the PostgreSQL user cannot migrate it."
                        + $" `divvy store schema --from {next - 1} --role NAME` prints the SQL for an administrator.",
                    denied);
            }

            LogMigrated(logger, sql.Name, next);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "PostgreSQL runs with {Setting} = off, so its crash can lose writes that were acknowledged.")]
    private static partial void LogNotDurable(ILogger logger, string setting);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The PostgreSQL database has the encoding SQL_ASCII, in which queries of the view 'state' can fail."
            + " Dump it, and restore it into a database with UTF8.")]
    private static partial void LogUncheckedEncoding(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "Schema {Schema} in PostgreSQL now has version {Version}.")]
    private static partial void LogMigrated(ILogger logger, string schema, long version);
}
