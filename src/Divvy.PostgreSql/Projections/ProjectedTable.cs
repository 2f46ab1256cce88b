using Divvy.PostgreSql.Connections;
using Npgsql;
using static Divvy.PostgreSql.Projections.ProjectionSql;

namespace Divvy.PostgreSql.Projections;

/// <summary>The application's table of one projection. Thread-safe.</summary>
internal sealed class ProjectedTable(
    IPrimarySource source, string projection, string table, string keyColumn, RowShape shape) : IDisposable
{
    /// <summary>A class of PostgreSQL's error codes.</summary>
    private const string ConstraintViolations = "23";

    /// <summary>Null: the table's columns are not known, or may have changed.</summary>
    private volatile ProjectionSql? known;

    public Task WriteAsync(ProjectedRow[] rows, CancellationToken cancellationToken) => UseAsync(
        async (connection, sql) =>
        {
            await new RowWriter(connection, projection, sql, cancellationToken).WriteAsync(rows).ConfigureAwait(false);
            return true;
        },
        cancellationToken);

    public Task<IReadOnlyList<string>> ListKeysAsync(
        long firstHash, long lastHash, CancellationToken cancellationToken) => UseAsync<IReadOnlyList<string>>(
        async (connection, _) => await connection.QueryAsync(
            VersionSql.ListKeys,
            row => row.GetString(0),
            Parameter(projection), Parameter(firstHash), Parameter(lastHash)).ConfigureAwait(false),
        cancellationToken);

    public async Task<(string? Owner, long Version)> ReadOwnerAsync(CancellationToken cancellationToken)
    {
        var rows = await UseAsync(
            (connection, _) => connection.QueryAsync(
                VersionSql.ReadOwner, row => (row.GetValue(0) as string, row.GetInt64(1)), Parameter(projection)),
            cancellationToken).ConfigureAwait(false);
        return rows[0];
    }

    public async Task<bool> TryWriteOwnerAsync(
        string? expected, string owner, long version, CancellationToken cancellationToken)
    {
        var written = await UseAsync(
            (connection, _) => connection.QueryAsync(
                VersionSql.WriteOwner,
                _ => true,
                Parameter(projection), Parameter(expected ?? ""), Parameter(owner), Parameter(version)),
            cancellationToken).ConfigureAwait(false);
        return written.Count > 0;
    }

    public void Dispose() => source.Dispose();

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
            // Finding the rows that a constraint rejects takes many calls, which need no new connection.
            if (failure is PostgresException { SqlState: var state } && state[..2] == ConstraintViolations)
            {
                await source.ReturnAsync(connection).ConfigureAwait(false);
                throw;
            }

            source.TryReplaceUser(connection, failure);
            await connection.DisposeAsync().ConfigureAwait(false);
            if (failure is PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction })
                source.Reset();
            throw;
        }

        await source.ReturnAsync(connection).ConfigureAwait(false);
        return result;
    }

    private async Task<ProjectionSql> DescribeAsync(NpgsqlConnection connection)
    {
        var columns = await connection.QueryAsync(TableColumn.Query, TableColumn.Read, Parameter(table))
            .ConfigureAwait(false);
        await connection.QueryAsync(VersionSql.Prepare, _ => true).ConfigureAwait(false);
        return new(projection, columns, keyColumn, shape);
    }
}
