using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Removes the values of a deleted entity, and the application's data from its receipts (E20 in
/// docs/design/entities.md). One object serves one transaction.</summary>
/// <remarks>What does not fit into the transaction of the deleting turn follows in later ones, and a stored
/// <see cref="ErasureState"/> says how far they are. No turn of the entity begins before they are done.</remarks>
internal sealed class Erasure(EntityContext context, ShardTransaction transaction, Address entity)
{
    /// <summary>The changes that one value can need, and one for the progress.</summary>
    private const int Reserve = WorkValues.ChangesOfCommand + 1;

    /// <summary>How many values it looks at, which bounds the time for which it holds the shard's lock.</summary>
    private const int MaxValues = 500;

    private bool HasRoom => context.RoomIn(transaction) >= Reserve;

    public static StateKey KeyOf(string type, string key) => new(key, ValueNames.Of(type, ValueKind.Erase));

    /// <summary>Does the next part of an incomplete deletion, if there is one. The entity's key must be in memory.
    /// </summary>
    /// <exception cref="ShardStoreException">The store has failed, or the shard has left.</exception>
    public static async Task StepAsync(
        EntityContext context, OpenShard shard, Address entity, CancellationToken cancellationToken)
    {
        var batch = shard.Write(entity.Key, transaction =>
        {
            if (transaction.Find(KeyOf(entity.Type, entity.Key)) is { } stored)
                new Erasure(context, transaction, entity).Continue(ErasureState.Parser.ParseFrom(stored.Bytes));
        });
        if (batch is not null)
            await shard.ConfirmAsync(batch, entity.Key, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Handles as many values as the transaction has room for, including those that it has set itself.
    /// </summary>
    public void Continue(ErasureState state)
    {
        var prefix = $"{Bookkeeping.Prefix}{entity.Type}/";
        var first = state.Next is "" ? prefix : state.Next;
        var names = transaction.ListAhead(new(entity.Key, prefix), first, MaxValues + 1).Union(transaction.Changes.Keys)
            .Select(value => value.Name).Where(name => name.StartsWith(prefix, StringComparison.Ordinal))
            .Where(name => string.CompareOrdinal(name, first) >= 0).Order(StringComparer.Ordinal).ToList();
        foreach (var (index, name) in names.Index())
        {
            if (index < MaxValues && HasRoom)
            {
                Erase(new(entity.Key, name), state);
                continue;
            }

            state.Next = name;
            transaction.Store(KeyOf(entity.Type, entity.Key), StoredValue.Due(state.ToByteArray()));
            return;
        }

        transaction.Remove(KeyOf(entity.Type, entity.Key));
    }

    private static byte[] EraseReceipts(byte[] page, int maxValueBytes)
    {
        for (var slot = 0; slot < ReceiptPage.Slots; slot++)
        {
            var (number, reply) = ReceiptPage.Find(page, slot);
            if (reply is { } bytes && EntityReply.Parser.ParseFrom(bytes.AsSpan()).WithoutData() is { } erased)
                page = ReceiptPage.With(page, new() { Slot = slot, Number = number }, erased, maxValueBytes).Page;
        }

        return page;
    }

    private static byte[] EraseReceipt(byte[] bytes)
    {
        var receipt = Receipt.Parser.ParseFrom(bytes);
        var erased = receipt.Reply?.WithoutData();
        if (erased is null && receipt.RequestSketch.IsEmpty)
            return bytes;
        // A single member is easier to guess from its digest than all arguments are from their hash.
        receipt.RequestSketch = ByteString.Empty;
        receipt.SortedSketch = ByteString.Empty;
        receipt.Reply = erased ?? receipt.Reply;
        return receipt.ToByteArray();
    }

    /// <summary>Marks and the journals of turns that can run again stay, because without them something would happen
    /// twice.</summary>
    private void Erase(StateKey value, ErasureState state)
    {
        if (transaction.Find(value) is not { } stored || ValueNames.Parse(value.Name) is not var (_, kind, rest))
            return;
        var work = new WorkValues(transaction, entity.Type, entity.Key);
        switch (kind)
        {
            case ValueKind.Timer when rest == EntityJob.TimerName:
            case ValueKind.Parked when IsCancelled(stored):
                break;
            case ValueKind.Run:
                // Earlier versions have left pages that nothing links.
                work.RequestCleanup();
                break;
            case ValueKind.Event when string.CompareOrdinal(rest, ValueNames.Position(state.LastEvent)) <= 0:
            case ValueKind.Draft or ValueKind.Idle:
                transaction.Remove(value);
                break;
            case ValueKind.Items:
                TrashSweep.Discard(transaction, entity.Type, value);
                break;
            case ValueKind.Last when rest == ValueNames.LastEvent:
                // Subscribers can still resume for a while, and must not see a number twice.
                var expiresMs = context.ExpiryAfter(context.Options.EventRetention, entity.Key);
                transaction.Store(value, stored.ExpiringAt(expiresMs));
                break;
            case ValueKind.Slot:
                Replace(value, stored, EraseReceipts(stored.Bytes, context.Store.MaxValueBytes));
                break;
            case ValueKind.Reply:
                Replace(value, stored, EntityReply.Parser.ParseFrom(stored.Bytes).WithoutData()?.ToByteArray());
                break;
            case ValueKind.Once:
                Replace(value, stored, EraseReceipt(stored.Bytes));
                break;
            default:
                work.Apply(value, WorkInput.Delete, state.Incarnation);
                break;
        }
    }

    /// <summary>The cleanup still has to tell its failure handler.</summary>
    private bool IsCancelled(StoredValue parked) =>
        transaction.Find(new(entity.Key, ValueNames.Of(entity.Type, ValueKind.Cleanup))) is { } cleanup
        && Cleanup.Parser.ParseFrom(cleanup.Bytes).Cancels(Parked.Parser.ParseFrom(parked.Bytes));

    private void Replace(StateKey value, StoredValue stored, byte[]? erased)
    {
        if (erased is not null && erased != stored.Bytes)
            transaction.Store(value, new(erased, stored.ExpiresMs));
    }
}
