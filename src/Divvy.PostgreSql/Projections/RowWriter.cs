using Divvy.Projections;
using Npgsql;
using static Divvy.PostgreSql.Projections.ProjectionSql;

namespace Divvy.PostgreSql.Projections;

/// <summary>Writes one batch of a projection on one connection.</summary>
internal sealed class RowWriter(
    NpgsqlConnection connection, string projection, ProjectionSql sql, CancellationToken cancellationToken)
{
    /// <summary>A process that freezes in a transaction must not keep the next owner from its rows.</summary>
    private const string LimitIdleTime = "SET LOCAL idle_in_transaction_session_timeout = '10s'";

    public async Task WriteAsync(ProjectedRow[] batch)
    {
        var rows = sql.Key.IsExactText ? batch : await KeepOwnRowsAsync(batch).ConfigureAwait(false);
        try
        {
            await RunAsync([sql.RaiseVersions(batch), .. sql.WriteRows(rows), sql.CheckColumns()])
                .ConfigureAwait(false);
        }
        catch (PostgresException failure) when (failure.SqlState == PostgresErrorCodes.UniqueViolation)
        {
            var left = Array.FindAll(rows, row => row.Values is not null);
            if (left.Length < 2)
                throw;
            while (left.Length > 1)
                left = await ExchangeAsync(left).ConfigureAwait(false);
            await RunAsync([sql.RaiseVersions(batch), .. sql.WriteRows(rows)]).ConfigureAwait(false);
        }
    }

    /// <summary>Leaves out the deletions of rows that belong to another spelling of their key.</summary>
    /// <exception cref="FormatException">A state would overwrite such a row.</exception>
    private async Task<ProjectedRow[]> KeepOwnRowsAsync(ProjectedRow[] rows)
    {
        var taken = await connection.QueryAsync(
            sql.FindTakenRows, row => (Key: row.GetString(0), Stored: row.GetString(1)), sql.ParametersOf(rows))
            .ConfigureAwait(false);
        if (taken.Count == 0)
            return rows;
        var rivals = taken.ToDictionary(one => one.Key, one => KeySpellings.RivalsOf(one.Key, one.Stored).ToList());
        var hashes = rivals.Values.SelectMany(keys => keys).Select(KeySpellings.HashOf).ToArray();
        var live = await connection.QueryAsync(
            VersionSql.FindKeys, row => row.GetString(0), Parameter(projection), Parameter(hashes))
            .ConfigureAwait(false);
        List<ProjectedRow> own = [];
        foreach (var row in rows)
        {
            if (rivals.GetValueOrDefault(row.Key)?.Find(live.Contains) is not { } rival)
                own.Add(row);
            else if (row.Values is not null)
                throw KeySpellings.SharedRow(row.Key, rival);
        }

        return [.. own];
    }

    /// <summary>Writes the rows that pass unique values to each other, by way of placeholders that no other transaction
    /// sees. If one is still rejected, it writes nothing, and returns the others for another attempt.</summary>
    private async Task<ProjectedRow[]> ExchangeAsync(ProjectedRow[] rows)
    {
        var transaction = await connection.BeginTransactionAsync(cancellationToken).ConfigureAwait(false);
        await using (transaction.ConfigureAwait(false))
        {
            var releases = Array.ConvertAll(rows, row => sql.ReleaseUniqueValues(row).ToList());
            if (!await TryRunAsync([new(LimitIdleTime), sql.RaiseVersions(rows), .. releases.SelectMany(all => all)])
                .ConfigureAwait(false))
                return [];
            var released = rows.Where((_, index) => releases[index].Exists(command => command.Rows > 0)).ToList();
            List<ProjectedRow> written = [];
            foreach (var row in released)
            {
                if (await TryRunAsync(sql.WriteRows([row])).ConfigureAwait(false))
                    written.Add(row);
            }

            // The versions of rows that are not written must not be committed either.
            if (written.Count < rows.Length)
                return [.. written];
            await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
            return [];
        }
    }

    /// <summary>False: the table has rejected a statement, and the transaction is as it was before.</summary>
    private async Task<bool> TryRunAsync(IEnumerable<NpgsqlBatchCommand> commands)
    {
        try
        {
            await RunAsync([new("SAVEPOINT attempt"), .. commands, new("RELEASE attempt")]).ConfigureAwait(false);
            return true;
        }
        catch (PostgresException failure) when (!failure.IsTransient)
        {
            await RunAsync([new("ROLLBACK TO attempt")]).ConfigureAwait(false);
            return false;
        }
    }

    private async Task RunAsync(List<NpgsqlBatchCommand> commands)
    {
        using var batch = new NpgsqlBatch(connection);
        commands.ForEach(batch.BatchCommands.Add);
        await batch.ExecuteNonQueryAsync(cancellationToken).ConfigureAwait(false);
    }
}
