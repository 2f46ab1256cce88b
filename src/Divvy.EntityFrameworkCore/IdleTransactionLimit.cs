using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Divvy.EntityFrameworkCore;

/// <summary>Makes PostgreSQL end a projection's transaction if its instance freezes, which releases the rows for the
/// next owner. The application's other transactions, and a limit that it has set, stay as they are.</summary>
internal sealed class IdleTransactionLimit : DbTransactionInterceptor
{
    private const string Provider = "Npgsql.EntityFrameworkCore.PostgreSQL";

    private const string SetLimit = """
        SELECT set_config('idle_in_transaction_session_timeout', '10s', true)
        WHERE current_setting('idle_in_transaction_session_timeout') = '0'
        """;

    private static readonly AsyncLocal<DbContext?> limited = new();

    public static IdleTransactionLimit Instance { get; } = new();

    /// <summary>Limits the transactions of a context until the calling async method ends.</summary>
    public static void ApplyTo(DbContext context) => limited.Value = context;

    public override async ValueTask<DbTransaction> TransactionStartedAsync(
        DbConnection connection,
        TransactionEndEventData eventData,
        DbTransaction result,
        CancellationToken cancellationToken = default)
    {
        if (limited.Value is not { Database.ProviderName: Provider } context || context != eventData.Context)
            return result;
        await using var command = connection.CreateCommand();
        command.Transaction = result;
        command.CommandText = SetLimit;
        await command.ExecuteNonQueryAsync(cancellationToken).ConfigureAwait(false);
        return result;
    }
}
