using System.Buffers;
using System.Text;
using System.Text.Json;
using Divvy.PostgreSql.Connections;
using Npgsql;

namespace Divvy.PostgreSql.Projections;

/// <summary>The application's table of one projection. Thread-safe.</summary>
internal sealed class ProjectedTable(
    IPrimarySource source, string projection, string table, string keyColumn, List<string> properties) : IDisposable
{
    /// <summary>Null: the table's columns are not known, or may have changed.</summary>
    private volatile ProjectionSql? known;

    public Task WriteAsync(ProjectedRow[] rows, CancellationToken cancellationToken) => UseAsync(
        async (connection, sql) =>
        {
            using var batch = new NpgsqlBatch(connection);
            var write = CommandOf(sql.WriteRows, rows);
            write.Parameters.Add(Parameter(Array.ConvertAll(rows, row => ToColumns(row, sql))));
            batch.BatchCommands.Add(CommandOf(ProjectionSql.RaiseVersions, rows));
            batch.BatchCommands.Add(write);
            return await batch.ExecuteNonQueryAsync(cancellationToken).ConfigureAwait(false);
        },
        cancellationToken);

    public Task<IReadOnlyList<string>> ListKeysAsync(
        long firstHash, long lastHash, CancellationToken cancellationToken) => UseAsync<IReadOnlyList<string>>(
        async (connection, _) => await connection.QueryAsync(
            ProjectionSql.ListKeys,
            row => row.GetString(0),
            Parameter(projection), Parameter(firstHash), Parameter(lastHash)).ConfigureAwait(false),
        cancellationToken);

    public void Dispose() => source.Dispose();

    private static NpgsqlParameter<T> Parameter<T>(T value) => new() { TypedValue = value };

    private NpgsqlBatchCommand CommandOf(string text, ProjectedRow[] rows) => new(text)
    {
        Parameters =
        {
            Parameter(projection),
            Parameter(Array.ConvertAll(rows, row => row.Key)),
            Parameter(Array.ConvertAll(rows, row => row.Hash)),
            Parameter(Array.ConvertAll(rows, row => row.Version)),
            Parameter(Array.ConvertAll(rows, row => row.Json is null)),
        },
    };

    /// <summary>A JSON object with the names of the columns. The database converts each value to its column's type.
    /// </summary>
    private static string ToColumns(ProjectedRow row, ProjectionSql sql)
    {
        var output = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(output);
        using var values = row.Json is null ? null : JsonDocument.Parse(row.Json);
        writer.WriteStartObject();
        writer.WriteString(sql.KeyColumn, row.Key);
        foreach (var (property, column) in sql.Renames)
        {
            if (values is null || !values.RootElement.TryGetProperty(property, out var value))
                continue;
            writer.WritePropertyName(column);
            value.WriteTo(writer);
        }

        writer.WriteEndObject();
        writer.Flush();
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    private async Task<T> UseAsync<T>(
        Func<NpgsqlConnection, ProjectionSql, Task<T>> use, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var connection = await source.OpenAsync().ConfigureAwait(false);
        T result;
        try
        {
            var sql = known ?? await DescribeAsync(connection).ConfigureAwait(false);
            known = sql;
            result = await use(connection, sql).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            known = null;
            await connection.DisposeAsync().ConfigureAwait(false);
            if (failure is PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction })
                source.Reset();
            throw;
        }

        await source.ReturnAsync(connection).ConfigureAwait(false);
        return result;
    }

    /// <summary>It creates the table of versions only if that is missing, so it needs no such privilege otherwise.
    /// </summary>
    private async Task<ProjectionSql> DescribeAsync(NpgsqlConnection connection)
    {
        var columns = await connection.QueryAsync(
            ProjectionSql.Columns,
            row => (Table: row.GetString(0), Name: row.GetString(1), Quoted: row.GetString(2)),
            Parameter(table)).ConfigureAwait(false);
        var exists = await connection.QueryAsync(ProjectionSql.VersionsExist, row => row.GetBoolean(0))
            .ConfigureAwait(false);
        if (exists is [false])
            await connection.QueryAsync(ProjectionSql.CreateVersions, _ => true).ConfigureAwait(false);
        var quoted = columns.ToDictionary(column => column.Name, column => column.Quoted);
        return new(columns.FirstOrDefault().Table ?? table, quoted, keyColumn, properties);
    }
}
