using Divvy.Client.Storage;
using Npgsql;
using static Divvy.PostgreSql.Commands;

namespace Divvy.PostgreSql;

/// <summary>Rejects a schema that is too new, incomplete, or has had a dump loaded over it. It changes nothing.
/// </summary>
internal sealed class SchemaCheck(Statements sql, NpgsqlConnection connection)
{
    /// <summary>Returns the schema's version; 0: it has no tables yet; null: it does not exist.</summary>
    /// <exception cref="ShardStoreException">The schema must not be used.</exception>
    public async Task<long?> RunAsync()
    {
        // The catalog shows them even to a user without privileges.
        var found = await connection.QueryAsync(
            """
            SELECT EXISTS (SELECT FROM pg_catalog.pg_class WHERE relnamespace = n.oid AND relname = 'migrations'),
                EXISTS (SELECT FROM pg_catalog.pg_proc WHERE pronamespace = n.oid AND proname = 'claim_range'),
                EXISTS (SELECT FROM pg_catalog.pg_proc WHERE pronamespace = n.oid AND proname = 'claim_range'
                    AND strpos(prosrc, ' ' || $2 || '.') = 0 AND strpos(prosrc, ' ' || $1 || '.') = 0)
            FROM pg_catalog.pg_namespace n WHERE nspname = $1
            """,
            row => (HasTables: row.GetBoolean(0), HasFunctions: row.GetBoolean(1), IsRenamed: row.GetBoolean(2)),
            Of(sql.Name), Of(sql.Schema)).ConfigureAwait(false);
        if (found is [{ IsRenamed: true }])
            Reject(SchemaFacts.Renamed);
        if (found is [{ HasTables: false, HasFunctions: true }])
            Reject(SchemaFacts.Incomplete("the table 'migrations'"));
        if (found is not [{ HasTables: true }])
            return found is [] ? null : 0;

        // The version is read first, because a concurrent migration only adds to what it requires.
        var version = await ReadVersionAsync().ConfigureAwait(false);
        var facts = await ReadFactsAsync(version).ConfigureAwait(false);
        Reject(facts.FindMissing());
        if (version >= 2)
        {
            await RequireSingleRowAsync("identity").ConfigureAwait(false);
            await RequireSingleRowAsync("node_secret").ConfigureAwait(false);
        }

        if (version >= 3)
            await RequireSingleRowAsync("entries", "namespace = '' AND hash = 0").ConfigureAwait(false);
        foreach (var key in PrimaryKey.All.Where(key => !facts.KeyedTables.Contains(key.Table)))
            await RequireUniqueAsync(key).ConfigureAwait(false);
        return version;
    }

    /// <summary>Returns the version of a schema that has its tables.</summary>
    /// <exception cref="ShardStoreException">The table <c>migrations</c> forbids its use.</exception>
    public async Task<long> ReadVersionAsync()
    {
        var rows = await connection.QueryAsync(
            $"SELECT version, readable_by FROM {sql.Schema}.migrations ORDER BY version",
            row => (Version: row.GetInt64(0), ReadableBy: row.GetInt64(1))).ConfigureAwait(false);
        if (rows.Exists(row => row.Version == 0))
            Reject(SchemaFacts.LoadedTwice("the table 'migrations' has recorded that"));
        var version = rows.LastOrDefault().Version;
        if (rows.Exists(row => row.ReadableBy > PostgreSqlSchema.Version))
        {
            Reject(
                $"The store's schema has version {version}, which is too new for this Divvy.PostgreSql: upgrade it.");
        }

        return version;
    }

    private static void Reject(string? problem)
    {
        if (problem is not null)
            throw new ShardStoreException(ShardStoreFailure.Refused, problem);
    }

    private async Task<SchemaFacts> ReadFactsAsync(long version)
    {
        var rows = await connection.QueryAsync(
            """
            WITH own AS (
                SELECT c.oid AS id, c.relname::text AS name FROM pg_catalog.pg_class c
                    JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace WHERE n.nspname = $1)
            SELECT ARRAY(SELECT name FROM own JOIN pg_catalog.pg_constraint ON conrelid = id AND contype = 'p'),
                ARRAY(SELECT name FROM own
                    UNION SELECT tgname::text FROM own JOIN pg_catalog.pg_trigger ON tgrelid = id)
            """,
            row => new SchemaFacts(version, row.GetFieldValue<string[]>(0), row.GetFieldValue<string[]>(1)),
            Of(sql.Name)).ConfigureAwait(false);
        return rows[0];
    }

    private async Task RequireSingleRowAsync(string table, string condition = "true")
    {
        var counts = await connection
            .QueryAsync($"SELECT count(*) FROM {sql.Schema}.{table} WHERE {condition}", row => row.GetInt64(0))
            .ConfigureAwait(false);
        Reject(SchemaFacts.CheckSingleRow(table, counts[0]));
    }

    /// <summary>It reads the whole table, which a role's <c>statement_timeout</c> must not prevent.</summary>
    private async Task RequireUniqueAsync(PrimaryKey key)
    {
        using var batch = connection.CreateBatch();
        batch.Timeout = LongTimeoutSeconds;
        batch.BatchCommands.Add(new("DO $$ BEGIN SET LOCAL statement_timeout = 0; END $$"));
        batch.BatchCommands.Add(
            new($"SELECT true FROM {sql.Schema}.{key.Table} GROUP BY {key.Columns} HAVING count(*) > 1 LIMIT 1"));
        if (await batch.ExecuteScalarAsync().ConfigureAwait(false) is true)
            Reject(SchemaFacts.LoadedTwice($"the table '{key.Table}' has doubled rows"));
    }
}
