using Divvy.Client.Storage;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>Moves the messages of an entity's <see cref="MessageBundles"/> into its outbox, as that has room. Only one
/// step of an entity runs at a time, and the entity's key must be in memory.</summary>
internal sealed class BundleWork(EntityContext context, OpenShard shard, Address sender)
{
    /// <summary>Enough to keep the deliveries of a shard busy, and little of the shard's space.</summary>
    private const int MaxReady = 512;

    /// <summary>About what one delivery takes. More messages for one receiver keep nothing busy.</summary>
    private const int MaxReadyForOne = 64;

    private static readonly StepSize usual = new(Changes: 90, Bytes: 512 * 1024);

    /// <summary>Fits into the reserve of a full store (<see cref="SpaceUse.MaxReserveBytes"/>).</summary>
    private static readonly StepSize small = new(Changes: 6, Bytes: 4 * 1024);

    /// <summary>The bundles that the step has taken its messages from.</summary>
    private readonly Dictionary<StateKey, byte[]?> read = [];

    /// <summary>Moves some messages. False: the outbox has no room.</summary>
    /// <exception cref="ShardStoreException">The store has failed, or the shard has left.</exception>
    public async Task<bool> StepAsync(StoredValue storedQueue)
    {
        if (!HasRoom())
            return false;
        try
        {
            await MoveAsync(MessageBundles.ReadQueue(storedQueue), usual).ConfigureAwait(false);
        }
        catch (ShardStoreException failure) when (failure.Failure == ShardStoreFailure.Full)
        {
            await MoveAsync(MessageBundles.ReadQueue(storedQueue), small).ConfigureAwait(false);
        }

        return true;
    }

    private async Task MoveAsync(BundleQueue before, StepSize size)
    {
        var after = before.Clone();
        var messages = Take(after, size);
        if (shard.Write(sender.Key, transaction => Move(transaction, messages, before, after)) is { } batch)
            await shard.ConfirmAsync(batch, sender.Key, default).ConfigureAwait(false);
    }

    /// <summary>Messages that wait for a retry count only towards the outbox's own limit, so that their receivers do
    /// not hold up the others.</summary>
    private bool HasRoom()
    {
        var outbox = new StateKey(sender.Key, ValueNames.Of(sender.Type, ValueKind.Outbox));
        var all = 0;
        var ready = 0;
        var nowMs = context.NowMs;
        string? receiver = null;
        var placesLeft = 0;
        using var view = shard.View();
        foreach (var (key, value) in view.From(outbox, outbox.Name))
        {
            if (receiver is null || !key.Name.StartsWith(receiver, StringComparison.Ordinal))
            {
                receiver = key.Name[..key.Name.LastIndexOf('/')];
                placesLeft = value.DueMs > nowMs ? 0 : MaxReadyForOne;
            }

            ready += placesLeft-- > 0 ? 1 : 0;
            if (++all > context.Options.MaxOutbox * 3L / 4 || ready > MaxReady)
                return false;
        }

        return true;
    }

    /// <summary>Reads the oldest messages, and moves the start of the queue behind them.</summary>
    private List<Envelope> Take(BundleQueue queue, StepSize size)
    {
        List<Envelope> messages = [];
        var changes = 0;
        var bytes = 0;
        for (; queue.First < queue.Next && changes < size.Changes; changes++)
        {
            // An operator can have deleted it.
            var key = MessageBundles.KeyOf(sender, queue.First);
            var stored = shard.Read(key);
            read[key] = stored?.Bytes;
            var envelopes = stored is null ? [] : MessageBundles.Unpack(stored).Envelopes;
            for (; queue.Taken < envelopes.Count; queue.Taken++)
            {
                bytes += envelopes[queue.Taken].Length;
                if (changes++ == size.Changes || (bytes > size.Bytes && messages.Count > 0))
                    return messages;
                messages.Add(Envelope.Parser.ParseFrom(envelopes[queue.Taken]));
            }

            queue.First++;
            queue.Taken = 0;
        }

        return messages;
    }

    /// <summary>Turns may have added bundles meanwhile, and an earlier step that has timed out may still be in flight.
    /// </summary>
    private void Move(ShardTransaction transaction, List<Envelope> messages, BundleQueue before, BundleQueue after)
    {
        var queue = MessageBundles.ReadQueue(transaction.Find(MessageBundles.QueueKeyOf(sender)));
        if (queue.First != before.First || queue.Taken != before.Taken)
            return;
        // An operator has dropped some of the messages since they were read.
        if (read.Any(bundle => !Resident.AreEqual(transaction.Find(bundle.Key)?.Bytes, bundle.Value)))
            return;
        Outbox.Append(context, transaction, sender, messages, []);
        for (; queue.First < after.First; queue.First++)
        {
            var emptied = MessageBundles.KeyOf(sender, queue.First);
            queue.Bytes -= SpaceUse.RoomOf(emptied, transaction.Find(emptied));
            transaction.Remove(emptied);
        }

        queue.Taken = after.Taken;
        queue.Count -= messages.Count;
        MessageBundles.WriteQueue(transaction, sender, queue);
    }

    /// <param name="Changes">Messages and emptied bundles in one transaction.</param>
    /// <param name="Bytes">The size of the messages, unless there is only one.</param>
    private readonly record struct StepSize(int Changes, int Bytes);
}
