using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>The part of the identifiers of a call that tells the uses of its idempotency key apart (E13 and E28 in
/// docs/design/entities.md).</summary>
/// <remarks>All runs of the call need the same identifiers, even after a crash of both processes, and a call that uses
/// the key again after its retention needs other ones. Only a write before the first run can tell the two apart. The
/// seed is kept in a receipt without a reply, which the call's own receipt replaces. A turn whose identifiers leave
/// only with its commit needs no such write.</remarks>
/// <param name="turn">The call's turn.</param>
/// <param name="request">Its request.</param>
/// <param name="once">Names its key.</param>
/// <param name="key">The key's receipt.</param>
/// <param name="call">Identifies its method and arguments.</param>
internal sealed class KeySeed(EntityTurn turn, EntityRequest request, Once once, KeyReceipt key, ReceivedCall call)
{
    public const string TurnId = "key";

    /// <summary>Where the first page of the key's journal is stored.</summary>
    public StateKey JournalKey =>
        new StoredJournal(turn.Key, new TurnIdentity(once.Name, TurnId).JournalName(turn.Type)).PageAt(0);

    /// <summary>Returns the failure of a store that is full, because a call that frees space must still run.</summary>
    /// <exception cref="ShardStoreException">The store has failed otherwise, or the shard has left.</exception>
    public async Task<ShardStoreException?> StoreAsync()
    {
        try
        {
            await turn.Shard.TransactAsync(turn.Key, Store, default).ConfigureAwait(false);
            return null;
        }
        catch (ShardStoreException failure) when (failure.Failure == ShardStoreFailure.Full)
        {
            return failure;
        }
    }

    /// <summary>Stores a seed unless the key has a receipt, or there is no room for one.</summary>
    /// <returns>Whether it has changed anything.</returns>
    public bool Store(ShardTransaction transaction)
    {
        var stored = key.Find(transaction);
        if (stored is null ? key.RejectIfFull() is not null : stored.Value.Receipt.Reply is not null)
            return false;
        var options = turn.Context.Options;
        // It outlasts the call's journal, whose expiry is rounded up by a quarter.
        var life = (1.25 * key.Retention) + options.CallTimeout + options.TurnTimeout;
        var expiresMs = turn.Context.ExpiryAfter(life, turn.Key);
        if (stored?.ExpiresMs >= expiresMs)
            return false;
        var receipt = stored?.Receipt ?? call.Identify(new() { Once = new(), Seed = Choose(transaction) }, turn);
        key.Store(transaction, receipt, expiresMs);
        return true;
    }

    /// <summary>The seed of a key that has none. If stored work makes the call, that is its cause.</summary>
    public long Derive()
    {
        if (!once.Cause.IsEmpty)
            return Causes.ToSeed(once.Cause);
        var options = turn.Context.Options;
        return Causes.ToSeed(Causes.OfKey(once.Name, turn.Context.NowMs, options.IdempotencyRetention, options));
    }

    /// <summary>Records whose journal the key has, so that a call with other arguments cannot continue it. The seed can
    /// be that of an earlier call, which has failed without an effect.</summary>
    public void BindToCall(ShardTransaction transaction)
    {
        if (key.Find(transaction) is not var (receipt, expiresMs))
            return;
        var isOwn = call.Matches(receipt, turn);
        if (isOwn && receipt.OwnsJournal)
            return;
        receipt.OwnsJournal = true;
        if (!isOwn)
            call.Identify(receipt, turn);
        key.Store(transaction, receipt, expiresMs);
    }

    /// <summary>A call that a version without seeds may have begun, or may continue, has that version's identifiers.
    /// </summary>
    private long Choose(ShardTransaction transaction)
    {
        var isShared = turn.Context.Transport.OlderInstances.MayLackSeeds
            || request is { IsRetry: true, Protocol: < EntityRequest.SeedsProtocol }
            || transaction.Contains(JournalKey);
        return isShared ? 0 : Derive();
    }
}
