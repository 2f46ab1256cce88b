using System.IO.Compression;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.Rpc;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>The messages of a turn that has sent more than its transaction can hold as single values (E6 in
/// docs/design/entities.md).</summary>
/// <remarks>They are stored as a few compressed bundles, and move from there into the outbox in the background. They
/// get their positions only then. While an entity has bundles, its later messages queue behind them.</remarks>
internal sealed class MessageBundles
{
    /// <summary>The most messages in the bundles of an entity.</summary>
    public const int MaxWaiting = 100_000;

    /// <summary>The most space for the bundles of an entity. It leaves its outbox room in the key and in the shard.
    /// </summary>
    private const int MaxWaitingBytes = 4 << 20;

    private const int MaxBundleBytes = 256 * 1024;

    /// <summary>Leaves a third of a transaction's values to the turn's other changes.</summary>
    private const int MaxBundles = ValueMethods.MaxChanges * 2 / 3;

    /// <summary>About what a message needs in a bundle besides its own bytes.</summary>
    private const int MessageOverhead = 4;

    private readonly List<byte[]> bundles = [];
    private readonly int count;

    /// <summary>Where a new queue begins. It is random, so that a late step of a former queue does not match.</summary>
    private readonly long firstPosition;

    /// <summary>Compresses messages. That takes milliseconds, so it must not run under a shard's lock.</summary>
    /// <exception cref="ShardStoreException">They do not fit into one transaction.</exception>
    public MessageBundles(List<Envelope> messages, EntityContext context)
    {
        count = messages.Count;
        firstPosition = context.Transport.Random.NextInt64(1, long.MaxValue / 2);
        var limit = Math.Min(MaxBundleBytes, context.MaxPayloadBytes);
        var bundle = new Bundle();
        var size = 0;
        foreach (var bytes in messages.Select(envelope => envelope.ToByteString()))
        {
            if (size > 0 && size + bytes.Length > limit)
            {
                Add(bundle, limit);
                bundle = new();
                size = 0;
            }

            bundle.Envelopes.Add(bytes);
            size += bytes.Length + MessageOverhead;
        }

        Add(bundle, limit);
    }

    public static StateKey QueueKeyOf(Address sender) => new(sender.Key, ValueNames.Of(sender.Type, ValueKind.Bundle));

    public static StateKey KeyOf(Address sender, long position) =>
        new(sender.Key, ValueNames.Of(sender.Type, ValueKind.Bundle, ValueNames.Position(position)));

    public static BundleQueue ReadQueue(StoredValue? stored) => BundleQueue.Parser.ParseFrom(stored?.Bytes ?? []);

    public static void WriteQueue(ShardTransaction transaction, Address sender, BundleQueue queue)
    {
        if (queue.First < queue.Next)
            transaction.Store(QueueKeyOf(sender), StoredValue.Due(queue.ToByteArray()));
        else
            transaction.Remove(QueueKeyOf(sender));
    }

    /// <summary>Compresses a bundle, which must not happen under a shard's lock.</summary>
    public static byte[] Pack(Bundle bundle)
    {
        using var packed = new MemoryStream();
        using (var output = new BrotliStream(packed, CompressionLevel.Fastest))
            output.Write(bundle.ToByteArray());
        return packed.ToArray();
    }

    public static Bundle Unpack(StoredValue stored)
    {
        using var input = new BrotliStream(new MemoryStream(stored.Bytes), CompressionMode.Decompress);
        return Bundle.Parser.ParseFrom(input);
    }

    /// <param name="transaction">The turn's transaction.</param>
    /// <param name="sender">The entity.</param>
    /// <param name="isMessage">A message has caused the turn. Entities that send to each other would wait for ever, so
    /// it has twice the room, and beyond that it fails.</param>
    /// <exception cref="ShardStoreException">Too many messages wait.</exception>
    public void WriteTo(ShardTransaction transaction, Address sender, bool isMessage)
    {
        var queue = ReadQueue(transaction.Find(QueueKeyOf(sender)));
        if (queue.Next == 0)
            queue = new() { First = firstPosition, Next = firstPosition };
        foreach (var bundle in bundles)
        {
            var key = KeyOf(sender, queue.Next++);
            var value = new StoredValue(bundle, 0);
            transaction.Store(key, value);
            queue.Bytes += StoredValue.SizeOf(key, value);
        }

        queue.Count += count;
        var factor = isMessage ? 2 : 1;
        if (queue.Count > factor * MaxWaiting || queue.Bytes > factor * MaxWaitingBytes)
        {
            throw new ShardStoreException(
                isMessage ? ShardStoreFailure.TooLarge : ShardStoreFailure.Overloaded,
                $"The entity would have {queue.Count} messages with {queue.Bytes} bytes that wait for its outbox; the"
                    + $" limits are {factor * MaxWaiting} and {factor * MaxWaitingBytes}.");
        }

        WriteQueue(transaction, sender, queue);
    }

    private void Add(Bundle bundle, int limit)
    {
        bundles.Add(Pack(bundle));
        if (bundles.Count > MaxBundles || bundles.Sum(one => one.Length) > ValueMethods.MaxBytes)
        {
            throw new ShardStoreException(
                ShardStoreFailure.TooLarge,
                $"The turn's {count} messages have more than {MaxBundles * limit} bytes, or more than"
                    + $" {ValueMethods.MaxBytes} when compressed. Send the rest in a later turn.");
        }
    }
}
