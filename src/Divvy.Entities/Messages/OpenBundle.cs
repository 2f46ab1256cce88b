using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>One of an entity's <see cref="MessageBundles"/>, unpacked so that an operator can count or drop its
/// messages. Not thread-safe.</summary>
internal sealed class OpenBundle
{
    private readonly StateKey key;
    private readonly StoredValue stored;
    private readonly List<Envelope> envelopes;

    /// <summary>How many of its messages are in the outbox already.</summary>
    private readonly int taken;

    private OpenBundle(Address sender, StateEntry entry, BundleQueue queue)
    {
        Sender = sender;
        key = entry.Key;
        stored = new(entry.Value.GetValueOrDefault().ToArray(), 0);
        envelopes = [.. MessageBundles.Unpack(stored).Envelopes.Select(Envelope.Parser.ParseFrom)];
        taken = CountTaken(queue);
    }

    public Address Sender { get; }

    /// <summary><see cref="Pack"/> includes changes of these messages.</summary>
    public IEnumerable<Envelope> Waiting => envelopes.Skip(taken);

    /// <exception cref="ShardStoreException">The store has failed, or the shard has left.</exception>
    public static async Task<OpenBundle> ReadAsync(OpenShard shard, Address sender, StateEntry entry)
    {
        var key = MessageBundles.QueueKeyOf(sender);
        var queue = await shard.UseAsync(key, key, static (open, key) => open.Read(key), default).ConfigureAwait(false);
        return new(sender, entry, MessageBundles.ReadQueue(queue));
    }

    /// <inheritdoc cref="MessageBundles.Pack"/>
    public byte[] Pack() =>
        MessageBundles.Pack(new Bundle { Envelopes = { envelopes.Select(envelope => envelope.ToByteString()) } });

    /// <summary>False: the bundle has changed since it was read, or more of its messages have left it.</summary>
    public bool TryReplace(ShardTransaction transaction, byte[] packed)
    {
        var queue = MessageBundles.ReadQueue(transaction.Find(MessageBundles.QueueKeyOf(Sender)));
        if (!Resident.AreEqual(transaction.Find(key)?.Bytes, stored.Bytes) || CountTaken(queue) != taken)
            return false;
        transaction.Store(key, new(packed, 0));
        queue.Bytes += packed.Length - stored.Bytes.Length;
        MessageBundles.WriteQueue(transaction, Sender, queue);
        return true;
    }

    private int CountTaken(BundleQueue queue) => key == MessageBundles.KeyOf(Sender, queue.First) ? queue.Taken : 0;
}
