using System.Data;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Divvy.PostgreSql;

/// <summary>Runs an instance's <see cref="KeyMigration"/>: at the start if that is quick, and otherwise in the
/// background. The instance works with schema 2 meanwhile. Thread-safe.</summary>
internal sealed partial class KeyMigrationLoop(Database database, Statements sql, TimeProvider time, ILogger logger)
    : IDisposable
{
    private static readonly TimeSpan firstDelay = TimeSpan.FromSeconds(1);

    /// <summary>During a backup, each attempt holds up requests for a moment.</summary>
    private static readonly TimeSpan maxDelay = TimeSpan.FromMinutes(5);

    // Not disposed: it has no timer.
    private readonly CancellationTokenSource stop = new();
    private int isLooping;

    public async Task StartAsync(NpgsqlConnection connection)
    {
        if (await TryAsync(connection, mayTakeLong: false).ConfigureAwait(false))
            return;
        if (Interlocked.Exchange(ref isLooping, 1) == 0)
            _ = RunAsync();
    }

    public void Dispose() => stop.Cancel();

    private async Task RunAsync()
    {
        for (var failures = 1; !stop.IsCancellationRequested; failures++)
        {
            try
            {
                // Two builds that begin at the same moment would deadlock.
                var delay = ExponentialBackoff.Delay(failures, firstDelay, maxDelay) * (1 + Random.Shared.NextDouble());
                await Task.Delay(delay, time, stop.Token).ConfigureAwait(false);
                var connection = await database.OpenAsync().ConfigureAwait(false);
                await using (connection.ConfigureAwait(false))
                {
                    if (await TryAsync(connection, mayTakeLong: true).ConfigureAwait(false))
                        return;
                }
            }
            catch (Exception failure)
            {
                if (!stop.IsCancellationRequested)
                    LogFailed(logger, failure, sql.Name);
            }
        }
    }

    /// <summary>False: another attempt is needed.</summary>
    private async Task<bool> TryAsync(NpgsqlConnection connection, bool mayTakeLong)
    {
        var migration = new KeyMigration(sql, connection) { MayTakeLong = mayTakeLong };
        try
        {
            if (await migration.FindObstacleAsync().ConfigureAwait(false) is { } obstacle)
            {
                LogLeftToAdministrator(logger, sql.Name, obstacle);
                return true;
            }

            if (await migration.TryAsync(stop.Token).ConfigureAwait(false) is { } reason)
            {
                LogPostponed(logger, sql.Name, reason);
                return false;
            }

            LogMigrated(logger, sql.Name);
            return true;
        }
        catch (PostgresException failure) when (connection.State == ConnectionState.Open)
        {
            LogFailed(logger, failure, sql.Name);
            return false;
        }
    }

    [LoggerMessage(
        LogLevel.Warning,
        "Schema {Schema} in PostgreSQL still has version 2, because {Reason}. Until `divvy database migrate` has run,"
            + " a restore or a migration service can damage its data. See 'Upgrading' in docs/guides/postgresql.md.")]
    private static partial void LogLeftToAdministrator(ILogger logger, string schema, string reason);

    [LoggerMessage(
        LogLevel.Information, "Schema {Schema} in PostgreSQL is migrated in the background, because {Reason}.")]
    private static partial void LogPostponed(ILogger logger, string schema, string reason);

    [LoggerMessage(
        LogLevel.Warning,
        "Schema {Schema} in PostgreSQL still has version 2, because its migration has failed; retrying. If this lasts,"
            + " have an administrator run `divvy database migrate`.")]
    private static partial void LogFailed(ILogger logger, Exception failure, string schema);

    [LoggerMessage(LogLevel.Information, "Schema {Schema} in PostgreSQL now has version 3.")]
    private static partial void LogMigrated(ILogger logger, string schema);
}
