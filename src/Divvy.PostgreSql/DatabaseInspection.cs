using Divvy.Rpc.Sharding;
using Npgsql;
using static Divvy.PostgreSql.Commands;

namespace Divvy.PostgreSql;

/// <summary>Reads the catalog and the statistics for operators. It needs no privileges beyond the engine's.</summary>
internal sealed class DatabaseInspection(Statements sql)
{
    public async Task<bool> HasWorkIndexAsync(NpgsqlConnection connection)
    {
        var found = await connection.QueryAsync(
            "SELECT indisvalid FROM pg_catalog.pg_index WHERE indexrelid = to_regclass($1)",
            row => row.GetBoolean(0),
            Of($"{sql.Schema}.entries_work")).ConfigureAwait(false);
        return found is [true];
    }

    public async Task<DatabaseReport> ReadAsync(NpgsqlConnection connection, string space)
    {
        var statement = $"""
            SELECT coalesce((SELECT name FROM {sql.Schema}.clusters WHERE namespace = $1), ''),
                (SELECT sum(numbackends)::bigint FROM pg_catalog.pg_stat_database),
                current_setting('max_connections')::bigint,
                pg_total_relation_size(t.id), pg_stat_get_live_tuples(t.id), pg_stat_get_dead_tuples(t.id),
                (SELECT count(*) FROM pg_catalog.pg_stat_replication),
                current_setting('synchronous_standby_names') <> ''
                    AND current_setting('synchronous_commit') NOT IN ('off', 'local'),
                current_setting('synchronous_commit') = 'off'
                    OR current_setting('fsync') = 'off' AND current_setting('neon.timeline_id', true) IS NULL
            FROM (SELECT $2::regclass AS id) AS t
            """;
        var rows = await connection.QueryAsync(statement, Read, Of(space), Of($"{sql.Schema}.entries"))
            .ConfigureAwait(false);
        return rows[0];
    }

    private static DatabaseReport Read(NpgsqlDataReader row) => new()
    {
        Owner = row.GetString(0),
        Connections = row.GetInt64(1),
        MaxConnections = row.GetInt64(2),
        Bytes = row.GetInt64(3),
        LiveRows = row.GetInt64(4),
        DeadRows = row.GetInt64(5),
        Replicas = row.GetInt64(6),
        IsSynchronous = row.GetBoolean(7),
        LacksDurability = row.GetBoolean(8),
    };
}
