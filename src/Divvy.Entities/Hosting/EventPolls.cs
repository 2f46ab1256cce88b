using Divvy.Client.AspNetCore;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Google.Protobuf;

namespace Divvy.Entities.Hosting;

/// <summary>Responds to subscribers' polls with stored events (E10). A poll that waits ends as soon as its shard is to
/// move. Thread-safe.</summary>
internal sealed class EventPolls(EntityContext context)
{
    /// <summary>Half of the calls that an instance takes by default. Further polls do not wait, and are repeated.
    /// </summary>
    private const int MaxWaiting = 8192;

    private const int BusyPauseMs = 500;
    private const int MovePauseMs = 10;

    private readonly TimeSpan longest =
        TimeSpan.FromSeconds(Math.Min(context.Options.CallTimeout.TotalSeconds / 3, 10));
    private int waiting;

    public async Task<EntityReply> ReadAsync(
        OpenShard open, Shard shard, EntityRequest request, CancellationToken cancellationToken)
    {
        var last = new StateKey(shard.Key!, ValueNames.Of(request.Type, ValueNames.Last, ValueNames.Event));
        var hold = open.Loader?.Take([last.Key]);
        var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Action wake = () => changed.TrySetResult();
        open.Watch(last, wake);
        var mayWait = Interlocked.Increment(ref waiting) <= MaxWaiting;
        try
        {
            await (hold?.Loaded ?? Task.CompletedTask).WaitAsync(cancellationToken).ConfigureAwait(false);
            var reply = Read(open, last, request);
            if (reply.Sequence != request.EventsAfter)
                return reply;
            if (!mayWait)
                return new(reply) { PauseMs = BusyPauseMs };
            using var leaving = shard.Leaving.Register(wake);
            await changed.Task.WaitAsync(longest, open.Time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            reply = Read(open, last, request);
            reply.PauseMs = shard.Leaving.IsCancellationRequested ? MovePauseMs : 0;
            return reply;
        }
        finally
        {
            Interlocked.Decrement(ref waiting);
            open.Unwatch(last, wake);
            if (hold is { } held)
                open.Loader!.Release(held);
        }
    }

    private EntityReply Read(OpenShard open, StateKey last, EntityRequest request)
    {
        using var view = open.View();
        var reply = new EntityReply { Sequence = TurnChanges.CountOf(view.Stored(last)) };
        var after = request.EventsAfter;
        if (after < 0 || after >= reply.Sequence)
            return reply;
        var prefix = ValueNames.Of(request.Type, ValueNames.Event);
        var kept = view.From(last with { Name = prefix + ValueNames.Position(after + 1) }, prefix);
        foreach (var (key, value) in context.Transport.TakeBatch(kept, one => one.Value.Bytes.Length))
        {
            var sequence = Convert.ToInt64(key.Name[prefix.Length..], 16);
            if (reply.Events.Count > 0 && sequence != reply.Sequence + 1)
                break;
            reply.Events.Add(UnsafeByteOperations.UnsafeWrap(value.Bytes));
            reply.Sequence = sequence;
        }

        return reply;
    }
}
