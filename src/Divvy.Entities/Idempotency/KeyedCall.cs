using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>What the idempotency key of a call decides at its entity: whether the method runs, and with which seed (E5
/// and E37 in docs/design/entities.md).</summary>
internal sealed class KeyedCall : IDisposable
{
    private readonly EntityTurn turn;
    private readonly EntityRequest request;
    private readonly KeyReceipt receipt;
    private readonly ReceivedCall received;
    private readonly KeySeed seed;

    /// <summary>The hash that the call had when its seed was stored, perhaps in the types of another version.</summary>
    private ByteString? firstHash;

    private long? chosenSeed;
    private bool lacksSeed;

    /// <summary>The failure of a store that is too full for the seed.</summary>
    private ShardStoreException? noRoom;

    public KeyedCall(EntityTurn turn, EntityRequest request, Once once)
    {
        this.turn = turn;
        this.request = request;
        Once = once;
        receipt = new(turn, once);
        received = new(request.Call.Invocation, once);
        seed = new(turn, request, once, receipt, received);
    }

    public Once Once { get; }

    /// <inheritdoc cref="ITurnSource.Seed"/>
    public long Seed => chosenSeed ??= seed.Derive();

    /// <inheritdoc cref="ITurnSource.SeedFailure"/>
    public ShardStoreException? SeedFailure => lacksSeed
        ? noRoom ?? new(ShardStoreFailure.Unavailable, "The idempotency key has no stored seed yet.")
        : null;

    /// <inheritdoc cref="ITurnSource.Content"/>
    public ByteString Content => firstHash ?? received.Hash;

    /// <inheritdoc cref="KeyReceipt.IsCompact"/>
    public bool IsCompact => receipt.IsCompact;

    /// <summary>A method needs no stored seed once it has ended without using one, until it does use one.</summary>
    private bool NeedsStoredSeed => turn is { IsResumed: false, Method: { IsReadOnly: false } method }
        && (!IsCompact || turn.Context.UsesSeed.GetValueOrDefault(method, true));

    public static EntityReply Reused() =>
        EntityReply.Failed(Outcome.KeyReused, "The idempotency key was used for another request.");

    /// <summary>Loads the receipt, and stores a seed if the method may need it.</summary>
    public async Task PrepareAsync()
    {
        await receipt.LoadAsync(mayCreate: true).ConfigureAwait(false);
        if (NeedsStoredSeed)
            noRoom = await seed.StoreAsync().ConfigureAwait(false);
    }

    /// <summary>Loads the receipt for <see cref="HasReceipt"/>.</summary>
    public Task LoadAsync() => receipt.LoadAsync(mayCreate: false);

    /// <summary>Whether this request has used the key. One to another path is not the same request.</summary>
    public bool HasReceipt(scoped in ShardView view) => receipt.Find(view)?.Path == Once.Path;

    /// <summary>Null: the method runs. Otherwise the reply.</summary>
    /// <param name="view">The entity's values.</param>
    /// <param name="formerSeed">That of an interrupted run.</param>
    public EntityReply? Begin(scoped in ShardView view, long? formerSeed)
    {
        var first = receipt.Find(view);
        chosenSeed = formerSeed ?? first?.Seed;
        lacksSeed = first is null && !turn.IsResumed;
        if (first?.Reply is { } reply)
            return received.Matches(first, turn) ? Recall(reply) : Reused();
        if (first is not null && received.Matches(first, turn))
            firstHash = first.RequestHash;
        else if (first?.OwnsJournal == true && view.Ahead(seed.JournalKey) is not null)
            return Reused();
        if (turn.IsResumed)
            return null;
        return (first is null ? receipt.RejectIfFull() : null) ?? AskForCheck(view);
    }

    public void StoreWithJournal(ShardTransaction transaction) => seed.BindToCall(transaction);

    public void NoteSeedUse() => turn.Context.UsesSeed[turn.Method!] = true;

    /// <summary>A call that has failed leaves no receipt, so it can be made again.</summary>
    public void End(EntityReply reply)
    {
        if (turn.Method is { } method && !turn.Context.UsesSeed.ContainsKey(method))
            turn.Context.UsesSeed.TryAdd(method, false);
        if (!reply.HasChanged)
            return;
        var kept = received.Identify(new() { Reply = reply, Once = Once }, turn);
        var expiresMs = receipt.ExpiryAfter(receipt.Retention);
        turn.Changes.KeyReceipt = transaction => receipt.Store(transaction, kept, expiresMs);
    }

    public void Dispose() => receipt.Dispose();

    /// <summary>A retry can find the receipt of its own first attempt.</summary>
    private EntityReply Recall(EntityReply stored)
    {
        var reply = EntityReply.Recall(stored);
        reply.IsRepeat = Once.IsOfRequest && !request.IsRetry;
        if (reply.IsRepeat && IsCompact && !turn.Shard.AreWritesPaused)
            turn.Changes.KeyReceipt = Renew;
        return reply;
    }

    /// <summary>A client can repeat a request until its work has an outcome, however long that takes.</summary>
    private void Renew(ShardTransaction transaction)
    {
        var retention = receipt.Retention;
        if (receipt.Find(transaction) is not var (stored, expiresMs) || stored.Reply.IsErased)
            return;
        if (expiresMs < turn.Context.NowMs + retention.TotalMilliseconds)
            receipt.Store(transaction, stored, receipt.ExpiryAfter(retention));
    }

    /// <summary>The endpoint may have kept records until recently, and then its calls have left no receipt. The seed
    /// makes any such call that is still to come use the key, so the caller has to look for a record only once.
    /// </summary>
    private EntityReply? AskForCheck(scoped in ShardView view)
    {
        if (!Once.IsOfRequest || Once.IsChecked)
            return null;
        var hasOlderCallers = turn.Context.Transport.OlderInstances.MayNeedRecords;
        if (!hasOlderCallers && !RequestMark.Exists(turn, view))
            return null;
        turn.Changes.KeyReceipt = transaction =>
        {
            if (!seed.Store(transaction) && receipt.Find(transaction) is null)
                throw new ShardStoreException(ShardStoreFailure.Unavailable, "The key has found no room.");
        };
        return new() { Outcome = Outcome.NeedsCheck, HasOlderCallers = hasOlderCallers };
    }
}
