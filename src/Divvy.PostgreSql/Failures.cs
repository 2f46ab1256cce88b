using Divvy.Client.Storage;
using Npgsql;

namespace Divvy.PostgreSql;

/// <summary>Turns a failure of the database into one of the store. Its message can reach the application's callers, so
/// the names of hosts, users and tables stay in the inner exception.</summary>
internal static class Failures
{
    private const string SchemaHint = "`divvy store schema --role NAME` prints the SQL for an administrator.";

    /// <param name="cause">The failure.</param>
    /// <param name="isWriteSent">Whether a statement that writes might have reached the database.</param>
    public static ShardStoreException Of(Exception cause, bool isWriteSent)
    {
        if (cause is ShardStoreException known)
            return known;
        var error = Find(cause);
        var (failure, message) = error is null ? Describe(cause) : Describe(error);
        return new(
            isWriteSent && !IsRolledBack(error) ? ShardStoreFailure.OutcomeUnknown : failure,
            error is null ? $"{message}." : $"{message} (SQLSTATE {error.SqlState})."
                + (error.SqlState is ['4', '2', ..] or PostgresErrorCodes.InvalidSchemaName ? $" {SchemaHint}" : ""),
            error ?? cause);
    }

    /// <summary>The statement was rolled back, and a retry gets a connection of the next user.</summary>
    public static ShardStoreException FormerUser(Exception cause) =>
        new(ShardStoreFailure.Unavailable, "The PostgreSQL user has been replaced.", cause);

    public static ShardStoreException SchemaChanged(string table) =>
        new(ShardStoreFailure.Refused, $"The store's table '{table}' in PostgreSQL must have exactly one row.");

    /// <summary>With several hosts, Npgsql collects the failures of all.</summary>
    public static PostgresException? Find(Exception? cause) => cause switch
    {
        null => null,
        PostgresException error => error,
        AggregateException all => all.InnerExceptions.Select(Find).FirstOrDefault(error => error is not null),
        _ => Find(cause.InnerException),
    };

    /// <summary>Only an ordinary error proves that. A pooler reports the loss of its own connection in class 08.
    /// </summary>
    private static bool IsRolledBack(PostgresException? error) => error is
    {
        InvariantSeverity: "ERROR",
        SqlState: not (['0', '8', ..] or ['5', '7', 'P', ..] or ['5', '8', ..] or ['X', 'X', ..]
            or PostgresErrorCodes.StatementCompletionUnknown),
    };

    /// <summary>PgBouncer reports every error of its own as a protocol violation, including permanent ones.</summary>
    private static string? FindPoolerSetting(PostgresException error) => Array.Find(
        [
            "no such database", "no such user", "unsupported startup parameter", "SSL required", "login rejected",
            "bouncer config error",
        ],
        text => error.MessageText.StartsWith(text, StringComparison.Ordinal));

    private static bool IsOfUnknownTenant(string text) =>
        text is "Tenant or user not found" || text.StartsWith("(ENOTFOUND) tenant/user", StringComparison.Ordinal);

    private static (ShardStoreFailure, string) Describe(PostgresException error) => error.SqlState switch
    {
        PostgresErrorCodes.InvalidPassword => (ShardStoreFailure.Refused, "PostgreSQL rejected the user or password"),
        PostgresErrorCodes.ProtocolViolation when error.MessageText.Contains("authentication", StringComparison.Ordinal)
            => (ShardStoreFailure.Refused, "The connection pooler rejected the user or password"),
        PostgresErrorCodes.ProtocolViolation when FindPoolerSetting(error) is { } setting =>
            (ShardStoreFailure.Refused, $"The connection pooler rejected the connection: {setting}"),
        // Supabase's pooler reports a wrong user or host as an internal error.
        PostgresErrorCodes.InternalError when IsOfUnknownTenant(error.MessageText) =>
            (ShardStoreFailure.Refused, "The connection pooler does not know the tenant or user"),
        ['2', '8', ..] =>
            (ShardStoreFailure.Refused, "PostgreSQL does not let this user log in: check the role and pg_hba.conf"),
        PostgresErrorCodes.InvalidCatalogName => (ShardStoreFailure.Refused, "The PostgreSQL database does not exist"),
        PostgresErrorCodes.InsufficientPrivilege =>
            (ShardStoreFailure.Refused, "The PostgreSQL user lacks a privilege on the store's schema"),
        PostgresErrorCodes.InvalidSchemaName or ['4', '2', ..] =>
            (ShardStoreFailure.Refused, "The store's schema in PostgreSQL is missing or was changed"),
        PostgresErrorCodes.DiskFull => (ShardStoreFailure.Full, "PostgreSQL's disk is full"),
        PostgresErrorCodes.ProgramLimitExceeded =>
            (ShardStoreFailure.TooLarge, "A key and name are too long for PostgreSQL's index"),
        PostgresErrorCodes.TooManyConnections => (ShardStoreFailure.Unavailable, "PostgreSQL has no free connection"),
        PostgresErrorCodes.ReadOnlySqlTransaction =>
            (ShardStoreFailure.Unavailable, "PostgreSQL is read-only, as a replica is: connect to the primary"),
        ['5', '7', 'P', ..] => (ShardStoreFailure.Unavailable, "PostgreSQL is stopping or starting"),
        PostgresErrorCodes.QueryCanceled or PostgresErrorCodes.LockNotAvailable =>
            (ShardStoreFailure.Unavailable, "PostgreSQL cancelled a statement that took too long"),
        ['0', '8', ..] => (ShardStoreFailure.Unavailable, "The connection to PostgreSQL failed"),
        ['4', '0', ..] or ['5', ..] or ['X', 'X', ..] =>
            (ShardStoreFailure.Unavailable, "PostgreSQL could not complete a statement"),
        _ => (ShardStoreFailure.Refused, "PostgreSQL rejected a statement"),
    };

    private static (ShardStoreFailure, string) Describe(Exception cause) => cause switch
    {
        NpgsqlException when cause.Message.Contains("pool has been exhausted", StringComparison.Ordinal) =>
            (ShardStoreFailure.Unavailable, "The application's pool has no free connection to PostgreSQL"),
        NpgsqlException when cause.Message.StartsWith("No password", StringComparison.Ordinal) =>
            (ShardStoreFailure.Refused, "PostgreSQL requires a password, and the connection string has none"),
        NpgsqlException { InnerException: System.Security.Authentication.AuthenticationException } =>
            (ShardStoreFailure.Refused, "The TLS handshake with PostgreSQL failed: check its certificate"),
        TimeoutException or { InnerException: TimeoutException } =>
            (ShardStoreFailure.Unavailable, "PostgreSQL did not respond in time"),
        NotSupportedException or InvalidCastException =>
            (ShardStoreFailure.Refused, "The NpgsqlDataSource lacks a feature that the store needs, such as arrays"),
        _ => (ShardStoreFailure.Unavailable, "PostgreSQL cannot be reached"),
    };
}
