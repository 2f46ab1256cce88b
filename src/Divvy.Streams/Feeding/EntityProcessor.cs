using System.Diagnostics;
using Divvy.Entities;
using Divvy.Entities.Protocol;
using Divvy.Entities.Turns;
using Divvy.Records;
using Divvy.Streams.Consuming;
using Divvy.Streams.Kinesis;

namespace Divvy.Streams.Feeding;

/// <summary>Delivers records to entities as messages whose sender is the stream's shard (E11 in
/// docs/design/entities.md). An entity ignores what it has applied, so a record takes effect once although workers read
/// it at least once.</summary>
internal sealed class EntityProcessor<T>(RecordRoute<T> route, TimeProvider time) : IRecordProcessor
    where T : Entity
{
    private const int MaxKeysInFlight = 256;

    /// <summary>How long an entity remembers its last record of a shard. A worker repeats only the batch after the
    /// checkpoint, so this is the longest outage after which that batch is still recognized.</summary>
    private static readonly TimeSpan remembered = TimeSpan.FromDays(7);

    public Task InitializeAsync(ShardStart start, CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task ProcessAsync(ProcessorBatch batch, CancellationToken cancellationToken)
    {
        var (messages, unreadable) = (new List<(string Key, Message Message)>(), default(RecordFailedException));
        foreach (var record in batch.Records.TakeWhile(_ => unreadable is null))
        {
            try
            {
                messages.Add((EntityType.Of<T>().CheckKey(route.KeyOf(record)), MessageOf(record)));
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                unreadable = new(record, $"The record cannot be made a message. {failure.Message}", failure);
            }
        }

        var sender = new Address { Key = $"{batch.Stream}/{batch.Shard}" };
        foreach (var keys in messages.GroupBy(one => one.Key, one => one.Message).Chunk(MaxKeysInFlight))
        {
            await Task.WhenAll(keys.Select(own => DeliverAsync(sender, own.Key, [.. own], cancellationToken)))
                .ConfigureAwait(false);
        }

        if (unreadable is not null)
            throw unreadable;
        await batch.Checkpointer.CheckpointAsync(cancellationToken).ConfigureAwait(false);
    }

    public Task LeaseLostAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task ShardEndedAsync(ICheckpointer checkpointer, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task ShutdownRequestedAsync(ICheckpointer checkpointer, CancellationToken cancellationToken) =>
        Task.CompletedTask;

    private Message MessageOf(StreamRecord record) => new()
    {
        Invocation = EntitySender<T>.Capture(route.Transport.Serializer, entity => route.Deliver(entity, record)),
        // The length comes first, so that the text sorts as the number does.
        Position = $"{record.SequenceNumber.Length:d3}{record.SequenceNumber}/{record.SubSequenceNumber:d10}",
        Trace = Activity.Current?.Id ?? "",
    };

    /// <summary>An outage is waited out here, so that the poison policy never takes it for a bad record.</summary>
    private async Task DeliverAsync(Address sender, string key, List<Message> left, CancellationToken cancellation)
    {
        for (var failures = 0; left.Count > 0;)
        {
            var delivery = new Delivery
            {
                Sender = sender,
                SentMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
                KeepMs = (long)remembered.TotalMilliseconds,
                Messages = { route.Transport.TakeBatch(left, one => one.CalculateSize()) },
            };
            var request = new EntityRequest { Type = EntityType.Of<T>().Name, Delivery = delivery };
            var reply = await route.Transport.SendAsync(key, request, cancellation).ConfigureAwait(false);
            left.RemoveRange(0, reply.Delivered);
            if (reply.WasAttempted)
            {
                left[0] = Parking.Failed(left[0], reply, time.GetUtcNow().ToUnixTimeMilliseconds());
                await Task.Delay(Parking.DelayOf(left[0], reply), time, cancellation).ConfigureAwait(false);
            }
            else if (reply.Outcome == Outcome.TooLarge)
            {
                throw new InvalidOperationException($"A record for {request.Type}/{key} is too large. {reply.Error}");
            }
            else if (reply.Outcome == Outcome.Forbidden)
            {
                throw new InvalidOperationException($"A record for {request.Type}/{key} is forbidden. {reply.Error}");
            }
            else if (!reply.IsDone)
            {
                await route.Transport.PauseAsync(++failures, cancellation).ConfigureAwait(false);
            }
        }
    }
}
