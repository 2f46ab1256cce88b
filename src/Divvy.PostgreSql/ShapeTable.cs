using Divvy.Client.Storage.Leases;
using Npgsql;
using static Divvy.PostgreSql.Commands;

namespace Divvy.PostgreSql;

/// <summary>Keeps each namespace's record of shapes as a row of <c>entries</c>, so that it is copied and restored with
/// the values, and needs no migration or privilege. The row belongs to no namespace, and has expired, so that no query
/// of values finds it. Thread-safe.</summary>
internal sealed class ShapeTable(RoundTrips<Func<NpgsqlConnection, Task<object?>>, object?> trips, string schema)
    : IShapeTable
{
    private const string IsRecord = "namespace = '' AND hash = 1 AND key = $1 AND name = 'shapes'";

    // A row without bytes is a damaged record, and not a missing one.
    private readonly string read = $"SELECT coalesce(nullif(raw, ''), '-') FROM {schema}.entries WHERE {IsRecord}";

    // Schema 2 has no primary key, so the lease's row makes one swap wait for another. It also holds off a new epoch.
    private readonly string lockLease = $"UPDATE {schema}.clusters SET beat = beat WHERE namespace = $1";

    private readonly string isHeld = $"""
        EXISTS (SELECT FROM {schema}.clusters WHERE namespace = $1 AND cluster = $2 AND epoch = $3)
            AND $4 IN (0, {Statements.ServerStart})
        """;

    public async Task<byte[]> ReadShapesAsync(string space, CancellationToken cancellationToken)
    {
        return await trips.RunAsync(ReadAsync, cancellationToken).ConfigureAwait(false) as byte[] ?? [];

        async Task<object?> ReadAsync(NpgsqlConnection connection)
        {
            var rows = await connection.QueryAsync(read, row => row.GetFieldValue<byte[]>(0), Of(space))
                .ConfigureAwait(false);
            return rows.FirstOrDefault();
        }
    }

    public async Task<bool> SwapShapesAsync(
        string space, Tenancy tenancy, byte[] expected, byte[] next, CancellationToken cancellationToken)
    {
        return await trips.RunAsync(SwapAsync, cancellationToken).ConfigureAwait(false) is true;

        async Task<object?> SwapAsync(NpgsqlConnection connection)
        {
            var write = WriteOf(space, tenancy, expected, next);
            using var transaction = connection.CreateBatch();
            transaction.BatchCommands.Add(new(lockLease) { Parameters = { Of(space) } });
            transaction.BatchCommands.Add(write);
            await transaction.ExecuteNonQueryAsync(CancellationToken.None).ConfigureAwait(false);
            return write.RecordsAffected > 0;
        }
    }

    private NpgsqlBatchCommand WriteOf(string space, Tenancy tenancy, byte[] expected, byte[] next)
    {
        var sql = expected is []
            ? $"""
                INSERT INTO {schema}.entries (namespace, hash, key, name, raw, expires_ms)
                SELECT '', 1, $1, 'shapes', $5, 1 WHERE NOT EXISTS ({read}) AND {isHeld}
                """
            : $"UPDATE {schema}.entries SET raw = $5 WHERE {IsRecord} AND raw = $6 AND {isHeld}";
        var write = new NpgsqlBatchCommand(sql)
        {
            Parameters = { Of(space), Of(tenancy.Cluster), Of(tenancy.Epoch), Of(tenancy.ServerStartMicros), Of(next) },
        };
        if (expected is not [])
            write.Parameters.Add(Of(expected));
        return write;
    }
}
