using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.Entities.Journals;
using Divvy.Entities.Protocol;
using Divvy.Records;
using Google.Protobuf;

namespace Divvy.Entities.Turns;

/// <summary>The random part of the identifiers of a call with an idempotency key (E13 in docs/design/entities.md).
/// </summary>
/// <remarks>All runs of the call need the same identifiers, even after a crash of both processes, and a call that uses
/// the key again after its retention needs other ones. Only a write before the first run can tell the two apart. The
/// seed is kept in a receipt without a reply, which the call's own receipt replaces.</remarks>
internal static class KeySeed
{
    public const string TurnId = "key";

    /// <exception cref="ShardStoreException">The store has failed, or the shard has left.</exception>
    public static async Task StoreAsync(EntityTurn turn, Once once)
    {
        try
        {
            await turn.Shard.TransactAsync(turn.Key, transaction => Store(turn, once, transaction), default)
                .ConfigureAwait(false);
        }
        catch (ShardStoreException failure) when (failure.Failure == ShardStoreFailure.Full)
        {
            // A call that frees space must still run.
        }
    }

    /// <summary>Without a stored seed, the identifiers are the same only in Divvy's own retries of the call.</summary>
    public static long Of(Receipt? receipt, Call call) =>
        receipt?.Seed ?? (long)KeyHash.Of($"{call.Page}/{call.Number}");

    private static bool Store(EntityTurn turn, Once once, ShardTransaction transaction)
    {
        var key = turn.KeyOf(ValueNames.Once, once.Name);
        var stored = transaction.Find(key);
        var receipt = stored is null ? Create(turn, once, transaction) : Receipt.Parser.ParseFrom(stored.Memory.Span);
        var options = turn.Context.Options;
        // It outlasts the call's journal, whose expiry is rounded up by a quarter.
        var life = (1.25 * options.IdempotencyRetention) + options.CallTimeout + options.TurnTimeout;
        var expiresMs = turn.Context.ExpiryAfter(life, turn.Key);
        if (receipt.Reply is not null || stored?.ExpiresMs >= expiresMs)
            return false;
        transaction.Store(key, new(receipt.ToByteArray(), expiresMs));
        return true;
    }

    /// <summary>A call that a version without seeds has begun keeps its identifiers.</summary>
    private static Receipt Create(EntityTurn turn, Once once, ShardTransaction transaction)
    {
        var journal = new StoredJournal(turn.Key, new TurnIdentity(once.Name, TurnId).JournalName(turn.Type));
        var hasBegun = transaction.Contains(journal.PageAt(0));
        return new() { Once = new(), Seed = hasBegun ? 0 : turn.Context.Transport.Random.NextInt64() };
    }
}
