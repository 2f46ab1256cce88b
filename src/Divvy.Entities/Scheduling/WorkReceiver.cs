using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>Runs the turns of one shard that no caller waits for: messages, records, timers, the outcomes of effects
/// and retries of parked work. Thread-safe.</summary>
internal sealed class WorkReceiver(EntityContext context, OpenShard shard, TurnRunner turns)
{
    /// <summary>A delivery then ends early, so that it holds up no move and meets its deadline.</summary>
    private static readonly TimeSpan deliverFor = TimeSpan.FromSeconds(1);

    private readonly WorkSources sources = new(context, shard);

    /// <summary>Runs the turn of a value that is due.</summary>
    public async ValueTask<EntityReply> FireAsync(string key, string value, TurnCaller caller)
    {
        var type = ValueNames.Parse(value)!.Value.Type;
        var source = await sources.OfValueAsync(key, value, caller.Token).ConfigureAwait(false);
        return await turns.RunAsync(turns.NewTurn(type, key, source, caller), caller.Token).ConfigureAwait(false);
    }

    public async Task<EntityReply> DeliverAsync(string key, EntityRequest request, TurnCaller caller)
    {
        var start = shard.Time.GetTimestamp();
        var messages = request.Delivery.Messages;
        var sender = request.Delivery.Sender.Digest;
        var result = new EntityReply();
        EntityTurn? last = null;
        var delivered = 0;
        var repeats = 0;
        var owesOutcome = false;
        while (delivered < messages.Count && (delivered == 0 || shard.Time.GetElapsedTime(start) <= deliverFor))
        {
            var source = await sources.OfMessageAsync(request.Delivery, delivered, sender, caller.Token)
                .ConfigureAwait(false);
            if (source is null)
            {
                result = EntityReply.Failed(Outcome.Unavailable, "The parts of a large record are gone.");
                result.LacksParts = true;
                break;
            }

            var turn = turns.NewTurn(request.Type, key, source, caller);
            var reply = await turns.StartAsync(turn, null, caller.Token).ConfigureAwait(false);
            // Otherwise it has not run, or has not started from the writes of the turns before it.
            if (reply.IsDone || reply.IsFault || last is null)
                last = turn;
            if (!reply.IsDone && !source.HasFailedFinally)
            {
                result = new(reply) { WasAttempted = reply.IsFault };
                break;
            }

            owesOutcome |= messages[delivered].OnFailure is not null && (source.HasFailedFinally || source.IsRepeat);
            delivered++;
            repeats += source.IsRepeat ? 1 : 0;
        }

        if (last?.Dependency is { } batch)
            await shard.ConfirmAsync(batch, key, caller.Token).ConfigureAwait(false);
        result.Delivered = delivered;
        result.Repeats = repeats;
        result.OwesOutcome = owesOutcome;
        return result;
    }
}
