using Divvy.Client.AspNetCore;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Responds to subscribers' polls with stored events (E10 in docs/design/entities.md). A poll that waits ends
/// as soon as its shard is to move. Thread-safe.</summary>
internal sealed class EventPolls(EntityContext context)
{
    private readonly TimeSpan longest =
        TimeSpan.FromSeconds(Math.Min(context.Options.CallTimeout.TotalSeconds / 3, 10));

    public async Task<EntityReply> ReadAsync(
        OpenShard open, Shard shard, EntityRequest request, CancellationToken cancellationToken)
    {
        var entity = new Address { Type = request.Type, Key = shard.Key! };
        var last = EventLog.CounterKeyOf(entity);
        var hold = open.Loader?.Take([last.Key]);
        var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Action wake = () => changed.TrySetResult();
        open.Watch(last, wake);
        var mayWait = context.Polls.Enter(shard.IsForwarded);
        try
        {
            await (hold?.Loaded ?? Task.CompletedTask).WaitAsync(cancellationToken).ConfigureAwait(false);
            var reply = Read(open, entity, request);
            if (reply.Sequence != request.EventsAfter || reply.IsEventReplaced)
                return reply;
            if (!mayWait)
                return new(reply) { PauseMs = PollLimit.BusyPauseMs };
            using var leaving = shard.Leaving.Register(wake);
            await changed.Task.WaitAsync(longest, open.Time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            reply = Read(open, entity, request);
            reply.PauseMs = shard.Leaving.IsCancellationRequested ? PollLimit.MovePauseMs : 0;
            return reply;
        }
        finally
        {
            context.Polls.Leave();
            open.Unwatch(last, wake);
            if (hold is { } held)
                open.Loader!.Release(held);
        }
    }

    /// <summary>The stamp of the event with a number; 0: it is not known.</summary>
    private static long StampOf(long sequence, Address entity, Counter counter, in ShardView view)
    {
        // The counter outlasts the event.
        if (sequence == counter.Value && counter.EventStamp != 0)
            return counter.EventStamp;
        return view.Stored(new(entity.Key, EventLog.NameOf(entity, sequence)))?.ExpiresMs ?? 0;
    }

    private EntityReply Read(OpenShard open, Address entity, EntityRequest request)
    {
        using var view = open.View();
        var counter = EventLog.ReadCounter(context, view.Stored(EventLog.CounterKeyOf(entity)));
        var reply = new EntityReply { Sequence = counter.Value, EventOrigin = counter.EventOrigin };
        var after = request.EventsAfter == 0 ? counter.EventOrigin : request.EventsAfter;
        var stamp = request.EventStamp == 0 ? 0 : StampOf(after, entity, counter, view);
        reply.IsEventReplaced = stamp != 0 && stamp != request.EventStamp;
        if (after >= 0 && after < counter.Value && !reply.IsEventReplaced)
            AddEvents(reply, after, entity, view);
        reply.EventStamp = StampOf(reply.Sequence, entity, counter, view);
        return reply;
    }

    /// <summary>Adds the first run of consecutive events that is kept after a number.</summary>
    private void AddEvents(EntityReply reply, long after, Address entity, in ShardView view)
    {
        var prefix = ValueNames.Of(entity.Type, ValueKind.Event);
        var kept = view.From(new(entity.Key, EventLog.NameOf(entity, after + 1)), prefix);
        foreach (var (key, value) in context.Transport.TakeBatch(kept, one => one.Value.Bytes.Length))
        {
            var sequence = Convert.ToInt64(key.Name[prefix.Length..], 16);
            if (reply.Events.Count > 0 && sequence != reply.Sequence + 1)
                break;
            reply.Events.Add(UnsafeByteOperations.UnsafeWrap(value.Bytes));
            reply.Sequence = sequence;
        }
    }
}
