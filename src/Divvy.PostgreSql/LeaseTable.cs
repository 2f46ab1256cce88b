using Divvy.Client.Storage.Leases;
using Divvy.Rpc;
using Npgsql;

using static Divvy.PostgreSql.Commands;

namespace Divvy.PostgreSql;

/// <summary>The tables <c>clusters</c> and <c>nodes</c> (docs/design/database.md). It has a connection of its own, so
/// that a heartbeat never waits behind values. Thread-safe.</summary>
internal sealed class LeaseTable(Database database, string schema) : INodeTable, IBlockingLeaseTable
{
    private readonly RoundTrips<Func<NpgsqlConnection, Task<object?>>, object?> trips =
        new(database, new SingleTrip<object?>(), maxLanes: 1);

    /// <summary>The records of shapes, which share the connection.</summary>
    public ShapeTable Shapes => field ??= new(trips, schema);

    public async Task<LeaseRow> ReadAsync(string space, CancellationToken cancellationToken)
    {
        // Schema 2 lacks the column "is_paused".
        var sql = $"""
            SELECT i.id::text, (extract(epoch FROM clock_timestamp()) * 1000000)::bigint, c.cluster, c.name,
                c.allowed_name, c.epoch, c.beat, coalesce((extract(epoch FROM c.heartbeat) * 1000000)::bigint, 0),
                c.generation_floor, c.event_floor, c.awaits_epoch, c.is_accepted, c.has_lost_writes,
                to_jsonb(c) @> jsonb_build_object('is_paused', true), {Statements.ServerStart}
            FROM {schema}.identity AS i LEFT JOIN {schema}.clusters AS c ON c.namespace = $1
            """;
        var rows = await QueryAsync(sql, row => RowOf(space, row), cancellationToken, Of(space)).ConfigureAwait(false);
        return rows is [var only] ? only : throw Failures.SchemaChanged("identity");
    }

    public async Task<long> ReadHighestGenerationAsync(string space, CancellationToken cancellationToken)
    {
        var sql = $"SELECT coalesce(max(generation), 0) FROM {schema}.fences WHERE namespace = $1";
        return (await QueryAsync(sql, row => row.GetInt64(0), cancellationToken, Of(space)).ConfigureAwait(false))[0];
    }

    public async Task<long?> RenewAsync(LeaseRow held, Renewal renewal, CancellationToken cancellationToken)
    {
        // An operator may have accepted the database again since the row was read.
        var endPause = renewal.EndsPause ? ", is_paused = is_paused AND awaits_epoch" : "";
        var sql = $"""
            UPDATE {schema}.clusters SET heartbeat = clock_timestamp(), name = $4, beat = greatest(beat, $5) + $6,
                has_lost_writes = has_lost_writes OR $7 OR beat < $5{endPause}
            WHERE namespace = $1 AND cluster = $2 AND epoch = $3 RETURNING beat
            """;
        var beats = await QueryAsync(
            sql, row => row.GetInt64(0), cancellationToken, Of(held.Namespace), Of(held.Cluster), Of(held.Epoch),
            Of(renewal.Name), Of(renewal.KnownBeat ?? 0), Of(renewal.KnownBeat is null ? 0L : 1L),
            Of(renewal.HasLostWrites)).ConfigureAwait(false);
        return beats is [var beat] ? beat : null;
    }

    public void RenewBlocking(string cluster)
    {
        var sql = $"""
            UPDATE {schema}.clusters SET heartbeat = clock_timestamp()
            WHERE cluster = $1 AND heartbeat > clock_timestamp() - $2 * interval '1 second'
            """;
        using var connection = database.OpenBlocking();
        if (connection is null)
            return;
        using var command = new NpgsqlCommand(sql, connection) { CommandTimeout = (int)LeaseRow.Ttl.TotalSeconds };
        command.Parameters.Add(Of(cluster));
        command.Parameters.Add(Of(LeaseRow.Ttl.TotalSeconds));
        command.ExecuteNonQuery();
    }

    public Task BeginEpochAsync(LeaseRow seen, LeaseRow next, CancellationToken cancellationToken) => ExecuteAsync(
        $"SELECT {schema}.begin_epoch($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14)", cancellationToken,
        Of(seen.Namespace), Of(seen.Cluster), Of(seen.Epoch), Of(seen.HeartbeatMicros), Of(seen.AwaitsEpoch),
        Of(next.Cluster), Of(next.Name), Of(next.AllowedName), Of(next.Epoch), Of(next.Beat), Of(next.GenerationFloor),
        Of(next.EventFloor), Of(next.IsAccepted), Of(next.HasLostWrites));

    public async Task<(string[] Addresses, string Secret)> RegisterAsync(
        string space, string name, string address, CancellationToken cancellationToken)
    {
        // The query does not see the changes of its own statement, so it adds the address itself.
        var sql = $"""
            WITH renewed AS (
                INSERT INTO {schema}.nodes VALUES ($1, $2, $3, clock_timestamp())
                ON CONFLICT (namespace, name, address) DO UPDATE SET heartbeat = excluded.heartbeat),
            forgotten AS (
                DELETE FROM {schema}.nodes WHERE ctid IN (
                    SELECT ctid FROM {schema}.nodes
                    WHERE namespace = $1 AND address <> $3 AND heartbeat < now() - interval '1 minute'
                    FOR UPDATE SKIP LOCKED))
            SELECT ARRAY(
                SELECT address FROM {schema}.nodes
                WHERE namespace = $1 AND name = $2 AND heartbeat > now() - $4 * interval '1 second'
                UNION SELECT $3 ORDER BY 1), secret
            FROM {schema}.node_secret
            """;
        var rows = await QueryAsync(
            sql, row => (row.GetFieldValue<string[]>(0), row.GetString(1)), cancellationToken, Of(space), Of(name),
            Of(address), Of(LeaseRow.Ttl.TotalSeconds)).ConfigureAwait(false);
        return rows is [var only] ? only : throw Failures.SchemaChanged("node_secret");
    }

    public async Task<byte[]> ReadSettingsAsync(string space, CancellationToken cancellationToken)
    {
        var sql = $"SELECT settings FROM {schema}.clusters WHERE namespace = $1";
        var rows = await QueryAsync(sql, row => row.GetFieldValue<byte[]>(0), cancellationToken, Of(space))
            .ConfigureAwait(false);
        return rows.FirstOrDefault([]);
    }

    public Task SaveSettingsAsync(string space, string cluster, byte[] settings, CancellationToken cancellationToken) =>
        ExecuteAsync(
            $"UPDATE {schema}.clusters SET settings = $3 WHERE namespace = $1 AND cluster = $2", cancellationToken,
            Of(space), Of(cluster), Of(settings));

    public ICrashBackup CrashBackupOf(string space) => new CrashBackup(trips, schema, space);

    public Task ReleaseAsync(string cluster, CancellationToken cancellationToken) => ExecuteAsync(
        $"UPDATE {schema}.clusters SET heartbeat = NULL WHERE cluster = $1", cancellationToken, Of(cluster));

    /// <summary>For an operator: the namespaces that a cluster of any version has used.</summary>
    public Task<List<string>> ListAsync(CancellationToken cancellationToken) => QueryAsync(
        $"SELECT namespace FROM {schema}.clusters UNION SELECT namespace FROM {schema}.namespaces ORDER BY 1",
        row => row.GetString(0),
        cancellationToken);

    /// <summary>For an operator: lets a cluster with another name succeed the current one, once that has stopped.
    /// </summary>
    public Task AllowAsync(string space, string name, CancellationToken cancellationToken) => ExecuteAsync(
        $"INSERT INTO {schema}.clusters (namespace, allowed_name) VALUES ($1, $2)"
            + " ON CONFLICT (namespace) DO UPDATE SET allowed_name = $2",
        cancellationToken, Of(space), Of(name));

    /// <summary>For an operator: has the cluster continue with this database as it is, in a new epoch.</summary>
    public Task AcceptAsync(string space, CancellationToken cancellationToken) => ExecuteAsync(
        $"INSERT INTO {schema}.clusters (namespace, awaits_epoch) VALUES ($1, true)"
            + " ON CONFLICT (namespace) DO UPDATE SET awaits_epoch = true",
        cancellationToken, Of(space));

    /// <summary>The same in schema 3, and decides whether the work of entities waits for the operator.</summary>
    public Task AcceptAsync(string space, bool pauses, CancellationToken cancellationToken) => ExecuteAsync(
        $"INSERT INTO {schema}.clusters (namespace, awaits_epoch, is_paused) VALUES ($1, true, $2)"
            + " ON CONFLICT (namespace) DO UPDATE SET awaits_epoch = true, is_paused = $2",
        cancellationToken, Of(space), Of(pauses));

    private static LeaseRow RowOf(string space, NpgsqlDataReader row)
    {
        var empty = new LeaseRow(space, row.GetString(0), row.GetInt64(1)) { ServerStartMicros = row.GetInt64(14) };
        return row.IsDBNull(2) ? empty : empty with
        {
            Cluster = row.GetString(2),
            Name = row.GetString(3),
            AllowedName = row.GetString(4),
            Epoch = row.GetInt64(5),
            Beat = row.GetInt64(6),
            HeartbeatMicros = row.GetInt64(7),
            GenerationFloor = row.GetInt64(8),
            EventFloor = row.GetInt64(9),
            AwaitsEpoch = row.GetBoolean(10),
            IsAccepted = row.GetBoolean(11),
            HasLostWrites = row.GetBoolean(12),
            IsPaused = row.GetBoolean(13),
        };
    }

    private Task<List<bool>> ExecuteAsync(
        string sql, CancellationToken cancellation, params NpgsqlParameter[] values) =>
        QueryAsync(sql, _ => true, cancellation, values);

    private async Task<List<T>> QueryAsync<T>(
        string sql, Func<NpgsqlDataReader, T> read, CancellationToken cancellation, params NpgsqlParameter[] values)
    {
        var rows = await trips.RunAsync(
            async connection => await connection.QueryAsync(sql, read, values).ConfigureAwait(false), cancellation)
            .ConfigureAwait(false);
        return (List<T>)rows!;
    }
}
