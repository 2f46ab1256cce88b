using Divvy.Client.Storage;
using Divvy.Records;

namespace Divvy.Entities.Scheduling;

/// <summary>Moves the messages of an entity's <see cref="MessageBundles"/> into its outbox, as that has room. Only one
/// step of an entity runs at a time, and the entity's key must be in memory.</summary>
internal sealed class BundleWork(EntityContext context, OpenShard shard, Address sender)
{
    /// <summary>Enough to keep the deliveries of a shard busy, and little of the shard's space.</summary>
    private const int MaxInOutbox = 512;

    /// <summary>Messages and emptied bundles in one transaction.</summary>
    private const int MaxChanges = 90;

    private const int MaxBytes = 512 * 1024;

    /// <summary>Moves some messages. False: the outbox has no room.</summary>
    /// <exception cref="ShardStoreException">The store has failed, or the shard has left.</exception>
    public async Task<bool> StepAsync(StoredValue storedQueue)
    {
        if (!HasRoom())
            return false;
        var before = MessageBundles.ReadQueue(storedQueue);
        var after = before.Clone();
        var messages = Take(after);
        if (shard.Write(sender.Key, transaction => Move(transaction, messages, before, after)) is { } batch)
            await shard.ConfirmAsync(batch, sender.Key, default).ConfigureAwait(false);
        return true;
    }

    private bool HasRoom()
    {
        var outbox = new StateKey(sender.Key, ValueNames.Of(sender.Type, ValueNames.Outbox));
        using var view = shard.View();
        return !view.From(outbox, outbox.Name).Skip(Math.Min(MaxInOutbox, context.Options.MaxOutbox / 2)).Any();
    }

    /// <summary>Reads the oldest messages, and moves the start of the queue behind them.</summary>
    private List<Envelope> Take(BundleQueue queue)
    {
        List<Envelope> messages = [];
        var (changes, bytes) = (0, 0);
        for (; queue.First < queue.Next && changes < MaxChanges; changes++)
        {
            // An operator can have deleted it.
            var stored = shard.Read(MessageBundles.KeyOf(sender, queue.First));
            var envelopes = stored is null ? [] : MessageBundles.Unpack(stored).Envelopes;
            for (; queue.Taken < envelopes.Count; queue.Taken++)
            {
                bytes += envelopes[queue.Taken].Length;
                if (changes++ == MaxChanges || (bytes > MaxBytes && messages.Count > 0))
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
        Outbox.Append(context, transaction, sender, messages, []);
        for (; queue.First < after.First; queue.First++)
            transaction.Remove(MessageBundles.KeyOf(sender, queue.First));
        queue.Taken = after.Taken;
        queue.Count -= messages.Count;
        MessageBundles.WriteQueue(transaction, sender, queue);
    }
}
