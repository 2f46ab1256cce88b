using System.Buffers;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Reads and writes the receipt of one idempotency key at an entity (E5 and E37 in docs/design/entities.md).
/// Call <see cref="LoadAsync"/> first. Thread-safe.</summary>
/// <remarks>The receipt is compact unless an owner may follow that knows only the full form. A compact one is a value
/// that is loaded alone, and exists only while its entity has a secret.</remarks>
internal sealed class KeyReceipt(EntityTurn turn, Once once) : IDisposable
{
    /// <summary>96 bits tell apart far more keys than one entity can have.</summary>
    private const int NameBytes = 12;

    private readonly StateKey full = turn.KeyOf(ValueKind.Once, once.Name);
    private readonly StateKey compact = turn.KeyOf(ValueKind.KeyReceipt, ShortName(once.Name));
    private readonly StateKey secret = turn.KeyOf(ValueKind.Once, Bookkeeping.KeySecret);
    private readonly Lock gate = new();
    private KeyLoader.Hold? hold;
    private bool isDisposed;

    /// <summary>Whether a new receipt gets the compact form.</summary>
    public bool IsCompact { get; private set; }

    /// <summary>How long the key is remembered. A process that hosts no entities can ask for more than the owner's.
    /// </summary>
    public TimeSpan Retention => TimeSpan.FromMilliseconds(Math.Max(
        turn.Context.Options.IdempotencyRetention.TotalMilliseconds,
        Math.Min(once.RetentionMs, EntityOptions.MaxRetention.TotalMilliseconds)));

    /// <summary>Whether the store can have a compact receipt that is not in memory.</summary>
    private bool IsUnloaded => turn.Shard.Loader is not null && hold is null;

    private ShardKeySpace Space => ((EntityShard)turn.Shard.Worker!).KeySpace;

    /// <summary>The failure of a call with a new key; null: there is room for its receipt.</summary>
    public EntityReply? RejectIfFull() => IsCompact ? Space.RejectReceipt() : null;

    /// <summary>Chooses the form, and keeps the receipt in memory.</summary>
    /// <param name="mayCreate">False: the call only uses a receipt that exists.</param>
    /// <exception cref="ShardStoreException">The store has failed, or the shard has left.</exception>
    public async Task LoadAsync(bool mayCreate)
    {
        var shard = turn.Shard;
        await turn.Context.Transport.GreetOwnersAsync().ConfigureAwait(false);
        // The call of a request without a record looks like one with a key, and its repeat reads the full form.
        var older = turn.Context.Transport.OlderInstances;
        IsCompact = !older.MayLackKeyReceipts && !older.MayBePresent;
        if (IsCompact && mayCreate)
            Space.Prepare();
        if (shard.Loader is not { } loader)
            return;
        if (!(IsCompact && mayCreate) && !await shard.UseAsync(turn.Key, secret, Exists, default).ConfigureAwait(false))
            return;
        var taken = loader.Take([compact], isUse: false);
        if (!TryKeep(taken))
            loader.Release(taken);
        await taken.Loaded.ConfigureAwait(false);
    }

    /// <summary>Null: the key is new.</summary>
    /// <exception cref="ShardStoreException">The entity has got its first compact receipt since the load.</exception>
    public Receipt? Find(scoped in ShardView view)
    {
        if (view.Ahead(full) is { } stored)
            return Receipt.Parser.ParseFrom(stored.Bytes);
        return IsUnloaded || view.Ahead(compact) is not null ? Open(view.Ahead(compact), view.Ahead(secret)) : null;
    }

    /// <summary>The same in a transaction, with the receipt's expiry.</summary>
    public (Receipt Receipt, long ExpiresMs)? Find(ShardTransaction transaction)
    {
        if (transaction.Find(full) is { } stored)
            return (Receipt.Parser.ParseFrom(stored.Bytes), stored.ExpiresMs);
        var found = transaction.Find(compact);
        return Open(found, transaction.Find(secret)) is { } receipt ? (receipt, found!.ExpiresMs) : null;
    }

    /// <summary>The expiry of a receipt that must last for some time. That of a compact one has a margin for clocks
    /// and is not rounded up, so that the receipts of a busy entity do not expire all at once.</summary>
    public long ExpiryAfter(TimeSpan life)
    {
        if (!IsCompact)
            return turn.Context.ExpiryAfter(life, turn.Key);
        var marginMs = Math.Min(life.TotalMilliseconds / 8, EntityOptions.ReceiptMargin.TotalMilliseconds);
        return turn.Context.NowMs + (long)(life.TotalMilliseconds + marginMs);
    }

    /// <summary>Creates or replaces the receipt. That takes up to two changes.</summary>
    public void Store(ShardTransaction transaction, Receipt receipt, long expiresMs)
    {
        var former = transaction.Find(compact);
        var packed = IsCompact && !IsUnloaded && !transaction.Contains(full)
            ? ReceiptSeal.Pack(receipt, compact.Name, KeepSecret(transaction, expiresMs).Span)
            : null;
        if (former is not null)
            Space.CountReceipt(former.ExpiresMs, -SpaceUse.RoomOf(compact, former));
        if (packed is null || packed.Length > turn.Context.Store.MaxValueBytes)
        {
            transaction.Remove(compact);
            transaction.Store(full, new(receipt.ToByteArray(), expiresMs));
            return;
        }

        transaction.Store(compact, new(packed, expiresMs));
        Space.CountReceipt(expiresMs, SpaceUse.RoomOf(compact, packed.Length));
    }

    public void Dispose()
    {
        lock (gate)
        {
            if (!isDisposed && hold is { } held)
                turn.Shard.Loader!.Release(held);
            isDisposed = true;
        }
    }

    /// <summary>Divvy's callers send a digest already.</summary>
    private static string ShortName(string name)
    {
        Span<byte> digest = stackalloc byte[ValueNames.DigestBytes];
        var isDigest = name.Length == 2 * digest.Length
            && Convert.FromHexString(name, digest, out _, out _) == OperationStatus.Done;
        if (!isDigest)
            ValueNames.Digest(Encoding.UTF8.GetBytes(name)).CopyTo(digest);
        return Base64Url.EncodeToString(digest[..NameBytes]);
    }

    private static bool Exists(OpenShard shard, StateKey key)
    {
        using var view = shard.View();
        return view.Ahead(key) is not null;
    }

    private bool TryKeep(KeyLoader.Hold taken)
    {
        lock (gate)
        {
            if (!isDisposed)
                hold = taken;
            return !isDisposed;
        }
    }

    private Receipt? Open(StoredValue? stored, StoredValue? storedSecret)
    {
        if (storedSecret is not null && (IsUnloaded || (hold is not null && isDisposed)))
            throw new ShardStoreException(ShardStoreFailure.Unavailable, "The receipt of the key is not loaded.");
        if (stored is null)
            return null;
        return ReceiptSeal.Unpack(stored.Memory.Span, compact.Name, ReceiptSeal.ReadSecret(storedSecret).Span);
    }

    /// <summary>Returns the entity's secret, which then outlasts a receipt.</summary>
    private ReadOnlyMemory<byte> KeepSecret(ShardTransaction transaction, long untilMs)
    {
        var stored = transaction.Find(secret);
        var current = ReceiptSeal.ReadSecret(stored);
        if (current.IsEmpty)
            current = RandomNumberGenerator.GetBytes(ReceiptSeal.SecretBytes);
        else if (stored!.ExpiresMs >= untilMs)
            return current;
        var life = TimeSpan.FromMilliseconds(Math.Max(1, untilMs - turn.Context.NowMs));
        var expiresMs = Math.Max(stored?.ExpiresMs ?? 0, turn.Context.ExpiryAfter(life, turn.Key));
        var renewed = new StoredValue(ReceiptSeal.StoreSecret(current.Span), expiresMs);
        transaction.Store(secret, renewed);
        if (stored is not null)
            Space.CountReceipt(stored.ExpiresMs, -SpaceUse.RoomOf(secret, stored));
        Space.CountReceipt(expiresMs, SpaceUse.RoomOf(secret, renewed));
        return current;
    }
}
