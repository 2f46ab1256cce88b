using Divvy.Client.Storage;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Divvy.PostgreSql;

/// <summary>Checks the database, and creates or migrates the schema. Any number of instances can do so at once.
/// </summary>
internal sealed partial class SchemaInstaller(Statements sql, ILogger logger)
{
    private const int MaxAttempts = 5;

    /// <summary>The encoding in which PostgreSQL stores any bytes, and cannot read all JSON.</summary>
    private const string Unchecked = "SQL_ASCII";

    private int isWarned;

    /// <summary>Returns the schema's version. An existing schema is brought to version 2, from which a
    /// <see cref="KeyMigration"/> continues.</summary>
    /// <exception cref="ShardStoreException">The database cannot be used.</exception>
    public async Task<long> RunAsync(NpgsqlConnection connection)
    {
        var encoding = await CheckSettingsAsync(connection).ConfigureAwait(false);
        long version;
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                version = await MigrateAsync(connection, encoding).ConfigureAwait(false);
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

        return version;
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
        // Neon always runs without fsync, because its own storage makes commits durable.
        var settings = await connection.QueryAsync(
            "SELECT name, setting FROM pg_catalog.pg_settings"
                + " WHERE name IN ('server_encoding', 'synchronous_commit')"
                + " OR name = 'fsync' AND current_setting('neon.timeline_id', true) IS NULL",
            row => (Name: row.GetString(0), Value: row.GetString(1))).ConfigureAwait(false);
        var encoding = settings.Find(one => one.Name == "server_encoding").Value;
        if (encoding is not (null or "UTF8" or Unchecked))
            throw WrongEncoding(encoding);
        if (settings.Find(one => one.Value == "off").Name is { } name && Interlocked.Exchange(ref isWarned, 1) == 0)
            LogNotDurable(logger, name);
        return encoding;
    }

    private async Task<long> MigrateAsync(NpgsqlConnection connection, string? encoding)
    {
        var found = await new SchemaCheck(sql, connection).RunAsync().ConfigureAwait(false);
        var version = (int)(found ?? 0);

        // Earlier versions have accepted this encoding, and their values must stay readable.
        if (encoding == Unchecked && version == 0)
            throw WrongEncoding(encoding);
        if (encoding == Unchecked)
            LogUncheckedEncoding(logger);
        if (version >= 2)
            return version;

        // Even with IF NOT EXISTS, creating a schema needs a privilege that using one does not.
        List<string> statements = found is null ? [PostgreSqlSchema.CreateSchema(sql.Schema)] : [];
        var target = version == 0 ? PostgreSqlSchema.Version : 2;
        for (var next = version + 1; next <= target; next++)
            statements.AddRange(PostgreSqlSchema.Migration(next, sql.Schema));
        try
        {
            await connection.RunTransactionAsync(statements).ConfigureAwait(false);
        }
        catch (PostgresException denied)
            when (version > 0 && denied.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            throw new ShardStoreException(
                ShardStoreFailure.Refused,
                $"The store's schema has version {version}, and the PostgreSQL user cannot migrate it."
                    + $" `divvy store schema --from {version} --role NAME` prints the SQL for an administrator.",
                denied);
        }

        LogMigrated(logger, sql.Name, target);
        return target;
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
