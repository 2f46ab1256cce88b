using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Asks the sender of a <see cref="Mark"/> whether it may still repeat its message or call. If not, what
/// recognizes the repeat gets an expiry (E6 and E13 in docs/design/entities.md).</summary>
/// <param name="context">The namespace.</param>
/// <param name="shard">The shard of the receiver.</param>
/// <param name="key">The mark's key and name.</param>
/// <param name="stored">The mark.</param>
internal sealed class MarkProbe(EntityContext context, OpenShard shard, StateKey key, StoredValue stored)
{
    /// <summary>Begins a position that is above all others.</summary>
    public const char AnyPosition = '~';

    private readonly Mark mark = Mark.Parser.ParseFrom(stored.Bytes);

    /// <summary>Stores a mark that stays due while the receiver of a message may still report its failure. So deletion
    /// and expiry know of that outcome, although it is stored elsewhere (E23).</summary>
    public static void ExpectOutcome(EntityContext context, ShardTransaction transaction, Address sender, Envelope sent)
    {
        var name = ValueNames.Of(sender.Type, ValueKind.Mark, ValueNames.OwedOutcome + sent.Receiver.Digest);
        var mark = new Mark { Sender = sent.Receiver, Position = AnyPosition + sent.Message.Position };
        var dueMs = context.ExpiryAfter(MessageSource.ProbeAfter, sender.Key);
        transaction.Store(new(sender.Key, name), StoredValue.Due(mark.ToByteArray(), dueMs));
    }

    /// <exception cref="ShardStoreException">The store has failed, or the shard has left.</exception>
    public async Task RunAsync(Address receiver)
    {
        var probe = new OutboxProbe { Receiver = receiver, Position = mark.Position, Call = mark.Call };
        var request = new EntityRequest { Type = mark.Sender.Type, Probe = probe, Era = shard.Era };
        var reply = await context.Transport.SendAsync(mark.Sender.Key, request, default).ConfigureAwait(false);
        if (!reply.IsDone || reply.IsPending)
        {
            var dueMs = context.ExpiryAfter(NextDelay(), key.Key);
            await WriteIfUnchangedAsync(transaction => transaction.Store(key, StoredValue.Due(stored.Bytes, dueMs)))
                .ConfigureAwait(false);
        }
        else if (mark.Call is { } call)
        {
            await ReleaseCallAsync(receiver.Type, call).ConfigureAwait(false);
        }
        else
        {
            await SetExpiryAsync(key, After(2 * MessageSource.MaxAge)).ConfigureAwait(false);
        }
    }

    /// <summary>The receipt, and the journal of a method that has failed, outlast the attempts in flight.</summary>
    private async Task ReleaseCallAsync(string type, Once call)
    {
        var options = context.Options;
        // An older owner of the caller does not read its journal, and relies on the receipt.
        var expiresMs = After(context.Transport.OlderInstances.MayBePresent
            ? options.IdempotencyRetention
            : options.CallTimeout + EntityOptions.ReceiptMargin);
        var lane = TurnIdentity.PrefixOf(type, call.Name);
        List<StateKey> values = [key with { Name = ValueNames.Of(type, ValueKind.Once, call.Name) }];
        using (var view = shard.View())
            values.AddRange(view.From(key with { Name = lane }, lane).Select(one => one.Key));
        foreach (var value in values)
            await SetExpiryAsync(value, expiresMs).ConfigureAwait(false);
        await WriteIfUnchangedAsync(transaction => transaction.Remove(key)).ConfigureAwait(false);
    }

    /// <summary>A message can be parked for weeks, so the delay for its outcome grows with its age.</summary>
    private TimeSpan NextDelay()
    {
        if (mark.Position is not [AnyPosition, .. var position])
            return MessageSource.ProbeAfter;
        var age = context.Now.UtcTicks - new Message { Position = position }.PositionTicks;
        return TimeSpan.FromTicks(Math.Clamp(age, MessageSource.ProbeAfter.Ticks, TimeSpan.TicksPerHour));
    }

    private long After(TimeSpan span) => context.NowMs + (long)span.TotalMilliseconds;

    private Task SetExpiryAsync(StateKey value, long expiresMs) => WriteIfUnchangedAsync(transaction =>
    {
        if (transaction.Find(value) is { } found)
            transaction.Store(value, new(found.Bytes, expiresMs));
    });

    /// <summary>A newer message or call has its own probe. So has a call that has ended meanwhile, whose mark differs
    /// only in its due time.</summary>
    private Task WriteIfUnchangedAsync(Action<ShardTransaction> write) => shard.WriteLaterAsync(key.Key, transaction =>
    {
        var current = transaction.Find(key);
        if (current?.DueMs == stored.DueMs && Resident.AreEqual(current?.Bytes, stored.Bytes))
            write(transaction);
    });
}
