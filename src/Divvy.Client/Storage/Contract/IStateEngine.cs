namespace Divvy.Client.Storage;

/// <summary>The durable storage behind a <see cref="ShardStore"/>: the servers' store by default, or a database. It
/// stores bytes, ordered by the hash of their key. Implementations must be thread-safe.</summary>
/// <remarks><para>An owner claims its shard before it reads, and then has one batch in flight at a time. The engine
/// keeps the <see cref="WriteStamp"/> of each shard's last claim or batch, and rejects anything with a lower one. A
/// former owner or a late duplicate therefore cannot change what the owner has read.</para>
/// <para>Each method makes one attempt, and the store retries. A failure is a <see cref="ShardStoreException"/>:
/// <see cref="ShardStoreFailure.OutcomeUnknown"/> if a write might have happened,
/// <see cref="ShardStoreFailure.Unavailable"/> if nothing happened and a retry can succeed, and any other reason for a
/// rejection. Its message can reach the callers of the application.</para></remarks>
public interface IStateEngine
{
    /// <summary>Prepares the engine when the application starts. A rejection stops the application.</summary>
    ValueTask StartAsync(CancellationToken cancellationToken) => ValueTask.CompletedTask;

    /// <summary>Fences off all former owners of the shard's range. It can be repeated with a higher sequence number,
    /// and throws if any part of the range has a later owner.</summary>
    /// <returns>The stamp that the shard had before, or the default if it had none.</returns>
    ValueTask<WriteStamp> ClaimAsync(ShardClaim claim, long sequence, CancellationToken cancellationToken);

    /// <summary>Stores all changes of a batch, or none. Repeating the last batch succeeds.</summary>
    /// <returns>False if the batch is fenced: the shard's stamp is not the one that the batch follows.</returns>
    ValueTask<bool> CommitAsync(ShardClaim claim, StateBatch batch, CancellationToken cancellationToken);

    /// <summary>Reads all values of some keys, including expired ones, as one page.</summary>
    ValueTask<StatePage> ReadAsync(ShardClaim claim, IReadOnlyList<string> keys, CancellationToken cancellationToken);

    /// <summary>Reads a page of the shard's values, including expired ones. It needs no claim.</summary>
    /// <param name="claim">The shard.</param>
    /// <param name="from">Empty, the <see cref="StatePage.Next"/> of a page, or a key hash as 16 hexadecimal digits.
    /// </param>
    /// <param name="cancellationToken">Cancels the read.</param>
    ValueTask<StatePage> ScanAsync(ShardClaim claim, string from, CancellationToken cancellationToken);

    /// <summary>Finds the values that expire in a period, the earliest first if the engine can. A page can be empty
    /// although more follow, and can omit the values' bytes.</summary>
    /// <param name="claim">The shard.</param>
    /// <param name="afterMs">The start of the period, which it excludes: Unix time in milliseconds, 0 or more.</param>
    /// <param name="untilMs">The end of the period, which it includes.</param>
    /// <param name="from">Empty, or the <see cref="StatePage.Next"/> of a page.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    ValueTask<StatePage> FindDueAsync(
        ShardClaim claim, long afterMs, long untilMs, string from, CancellationToken cancellationToken);
}
