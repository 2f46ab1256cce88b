using System.Globalization;
using System.Numerics;
using Divvy.Streams.Consuming;
using Divvy.Streams.Kinesis;
using Npgsql;

namespace StreamTotals;

/// <summary>Records arrive at least once. The shard's position is stored in one transaction with the totals, so records
/// redelivered after a crash, or read by a worker that has lost its lease, are skipped.</summary>
internal sealed class TotalsProcessor(NpgsqlDataSource database) : IRecordProcessor
{
    private const string LockPosition =
        """
        INSERT INTO positions VALUES ($1, -1, 0) ON CONFLICT (shard) DO UPDATE SET shard = $1
        RETURNING sequence, subsequence
        """;

    private const string Add =
        """
        WITH moved AS (UPDATE positions SET sequence = $2, subsequence = $3 WHERE shard = $1)
        INSERT INTO totals SELECT key, count(*), sum(bytes) FROM unnest($4, $5) AS fresh (key, bytes) GROUP BY key ORDER BY key
        ON CONFLICT (key) DO UPDATE SET records = totals.records + excluded.records, bytes = totals.bytes + excluded.bytes
        """;

    // Otherwise a worker whose machine dies keeps the shard's row locked until TCP gives up, hours later.
    private const string LimitIdleness = "SET LOCAL idle_in_transaction_session_timeout = '10s'";

    public Task InitializeAsync(ShardStart start, CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task ProcessAsync(ProcessorBatch batch, CancellationToken cancellationToken)
    {
        var shard = $"{batch.Stream}/{batch.Shard}";
        await using var connection = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        await using (var limit = Command(connection, LimitIdleness))
            await limit.ExecuteNonQueryAsync(cancellationToken);
        var counted = await LockPositionAsync(connection, shard, cancellationToken);
        if (batch.Records.Where(record => Position(record).CompareTo(counted) > 0).ToList() is [.., var last] fresh)
        {
            await using var add = Command(
                connection, Add, shard, Position(last).Sequence, last.SubSequenceNumber,
                fresh.ConvertAll(record => record.PartitionKey), fresh.ConvertAll(record => record.Data.Length));
            await add.ExecuteNonQueryAsync(cancellationToken);
        }
        await transaction.CommitAsync(cancellationToken);
        await batch.Checkpointer.CheckpointAsync(cancellationToken);
    }

    public Task LeaseLostAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task ShardEndedAsync(ICheckpointer checkpointer, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task ShutdownRequestedAsync(ICheckpointer checkpointer, CancellationToken cancellationToken) =>
        Task.CompletedTask;

    private static (BigInteger Sequence, long SubSequence) Position(StreamRecord record) =>
        (BigInteger.Parse(record.SequenceNumber, CultureInfo.InvariantCulture), record.SubSequenceNumber);

    private static async Task<(BigInteger, long)> LockPositionAsync(
        NpgsqlConnection connection, string shard, CancellationToken cancellationToken)
    {
        await using var command = Command(connection, LockPosition, shard);
        await using var row = await command.ExecuteReaderAsync(cancellationToken);
        await row.ReadAsync(cancellationToken);
        return (row.GetFieldValue<BigInteger>(0), row.GetInt64(1));
    }

    private static NpgsqlCommand Command(NpgsqlConnection connection, string text, params object[] values)
    {
        var command = new NpgsqlCommand(text, connection);
        foreach (var value in values)
            command.Parameters.AddWithValue(value);
        return command;
    }
}
