using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;
using Microsoft.Extensions.Logging;

namespace Divvy.Entities;

/// <summary>Does what a stored value is due for. It reads only stored values, so nothing leaves before its turn is
/// durable (E3 in docs/design/entities.md). Each method returns when to come back, if it knows.</summary>
internal sealed partial class DueWork(EntityContext context, OpenShard shard, TurnRunner turns, EffectWork effects)
{
    private const long PauseMs = 1000;

    /// <summary>One message covers all work of the shard.</summary>
    private readonly LogThrottle delayLog = new();

    /// <param name="value">The value.</param>
    /// <param name="tryPostpone">Gets the due time of a timer. True: it is queued again, for that time.</param>
    /// <exception cref="ShardStoreException">The store has failed, or the shard has left.</exception>
    public async Task<long?> RunAsync(StateKey value, Func<long, bool>? tryPostpone = null)
    {
        var hold = shard.Loader?.Take([value.Key]);
        try
        {
            await (hold?.Loaded ?? Task.CompletedTask).ConfigureAwait(false);
            var (type, kind, _) = ValueNames.Parse(value.Name)!.Value;
            var own = new Address { Type = type, Key = value.Key };
            if (kind == ValueKind.Outbox)
                return await DeliverAsync(own, value).ConfigureAwait(false);
            if (Read(value) is not { } stored || stored.DueMs is not { } dueMs)
                return null;
            if (kind == ValueKind.Timer && tryPostpone?.Invoke(dueMs) == true)
                return null;
            if (dueMs > context.NowMs)
                return dueMs;
            return await DoAsync(own, kind, value, stored).ConfigureAwait(false);
        }
        finally
        {
            if (hold is { } held)
                shard.Loader!.Release(held);
        }
    }

    /// <summary>Runs the oldest effect of a lane, or the handler of its outcome. The entity is not kept in memory
    /// meanwhile.</summary>
    /// <param name="lane">The lane.</param>
    /// <param name="tryPass">Gets whether the entry is a handler, and its due time. True: another queue runs it.
    /// </param>
    /// <exception cref="ShardStoreException">The store has failed, or the shard has left.</exception>
    public async Task<long?> RunEffectAsync(StateKey lane, Func<bool, long, bool> tryPass)
    {
        if (await effects.FindFirstAsync(lane).ConfigureAwait(false) is not var (value, stored)
            || stored.DueMs is not { } dueMs)
            return null;
        if (dueMs > context.NowMs)
            return dueMs;
        var own = new Address { Type = ValueNames.Parse(value.Name)!.Value.Type, Key = value.Key };
        var message = Message.Parser.ParseFrom(stored.Memory.Span);
        if (tryPass(message.Effect is null, dueMs))
            return null;
        if (message.Effect is null && await RunAsync(value).ConfigureAwait(false) is { } againMs)
            return againMs;
        if (message.Effect is not null && !await effects.RunAsync(own, value, message, dueMs).ConfigureAwait(false))
            return context.NowMs + PauseMs;
        return (await effects.FindFirstAsync(lane).ConfigureAwait(false))?.Value.DueMs;
    }

    /// <summary>Only the owner declares a job, so two versions of the application do not undo each other.</summary>
    public async Task DeclareJobsAsync()
    {
        foreach (var job in context.Jobs.Where(job => shard.Shard.Range.Contains(KeyHash.Of(job.Entity.Key))))
        {
            var source = new JobSource(job, job.Describe(context.Serializer));
            await turns.RunAsync(turns.NewTurn(job.Entity.Type, job.Entity.Key, source, default), default)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Brings forward the interval timers that a clock has set before it was set back.</summary>
    /// <exception cref="ShardStoreException">The store has failed, or the shard has left.</exception>
    public async Task ShiftTimersAsync()
    {
        var latestMs = TimerPolicy.Latest.ToUnixTimeMilliseconds();
        await foreach (var page in shard.FindDueAsync(latestMs).ConfigureAwait(false))
        {
            var soonMs = (context.Now + TimerPolicy.ClockTolerance).ToUnixTimeMilliseconds();
            foreach (var (value, _) in page.Where(one => one.DueMs > soonMs))
            {
                if (ValueNames.Parse(value.Name) is (var type, ValueKind.Timer, var name)
                    && await shard.UseAsync(value.Key, value, NeedsShift, default).ConfigureAwait(false))
                {
                    var turn = turns.NewTurn(type, value.Key, new ShiftSource(name), default);
                    await turns.RunAsync(turn, default).ConfigureAwait(false);
                }
            }
        }
    }

    private async Task<long?> DoAsync(Address own, ValueKind kind, StateKey value, StoredValue stored)
    {
        switch (kind)
        {
            case ValueKind.Change:
                await WriteAsync(own.Key, transaction => ChangeMark.Clear(transaction, value, context.NowMs))
                    .ConfigureAwait(false);
                return null;
            case ValueKind.Mark:
                await new MarkProbe(context, shard, value, stored).RunAsync(own).ConfigureAwait(false);
                return null;
            case ValueKind.Part:
                await new StoredParts(context, shard).ProbeAsync(value, stored).ConfigureAwait(false);
                return null;
            case ValueKind.Bundle:
                var hasMoved = await new BundleWork(context, shard, own).StepAsync(stored).ConfigureAwait(false);
                return hasMoved ? 0 : context.NowMs + PauseMs;
            case ValueKind.Trash:
                await TrashSweep.StepAsync(shard, value).ConfigureAwait(false);
                return 0;
            case ValueKind.Erase:
                await Erasure.StepAsync(context, shard, own, default).ConfigureAwait(false);
                return 0;
            case ValueKind.Cleanup or ValueKind.Incarnation:
                var cleanup = turns.NewTurn(own.Type, own.Key, new CleanupSource(), default);
                var reply = await turns.RunAsync(cleanup, default).ConfigureAwait(false);
                return reply.IsDone ? null : context.NowMs + PauseMs;
            default:
                return await FireAsync(own, value, stored).ConfigureAwait(false);
        }
    }

    private bool NeedsShift(OpenShard _, StateKey timer) =>
        Read(timer) is { } stored
        && TimerPolicy.Shifted(StoredTimer.Parser.ParseFrom(stored.Memory.Span), context.Now) is not null;

    private StoredValue? Read(StateKey value)
    {
        using var view = shard.View();
        return view.Stored(value);
    }

    /// <summary>It is a call, so that it is admitted like one, and a move waits for it.</summary>
    private async Task<long?> FireAsync(Address own, StateKey value, StoredValue stored)
    {
        var startMs = context.NowMs;
        // Its retries can outlive a restore, after which the work may be paused.
        var request = new EntityRequest { Type = own.Type, Fire = value.Name, Era = shard.Era };
        var reply = await context.Transport.SendAsync(own.Key, request, default).ConfigureAwait(false);
        if (Read(value) != stored)
            return null;
        // It is due within this millisecond.
        return reply.IsDone ? context.NowMs + 1 : await DelayAsync(own.Text, reply, startMs).ConfigureAwait(false);
    }

    private async Task<long?> DeliverAsync(Address own, StateKey outbox)
    {
        var delivery = new Delivery { Sender = own, SentMs = context.NowMs };
        List<(StateKey Key, StoredValue Value)> queued;
        using (var view = shard.View())
            queued = context.Transport.TakeBatch(view.From(outbox, outbox.Name), one => one.Value.Bytes.Length);

        if (queued.Count == 0)
            return null;
        // The session is checked after the clock was read: at that time no later owner had deleted the messages.
        if (!context.HasSession())
            return context.NowMs + PauseMs;
        if (queued[0].Value.DueMs is { } dueMs && dueMs > context.NowMs)
            return dueMs;
        var envelopes = queued.ConvertAll(one => Envelope.Parser.ParseFrom(one.Value.Bytes));
        delivery.Messages.AddRange(envelopes.Select(envelope => envelope.Message));
        var receiver = envelopes[0].Receiver;
        var request = new EntityRequest { Type = receiver.Type, Delivery = delivery, Era = shard.Era };
        var reply = await context.Transport.SendAsync(receiver.Key, request, default).ConfigureAwait(false);
        var acknowledgement = shard.WriteLaterAsync(own.Key, transaction =>
        {
            foreach (var (key, _) in queued.Take(reply.Delivered))
                transaction.Remove(key);
            if (reply.OwesOutcome)
                MarkProbe.ExpectOutcome(context, transaction, own, envelopes[0]);
            if (!reply.WasAttempted || transaction.Find(queued[reply.Delivered].Key) is not { } current)
                return;
            // An operator can have dropped it during the attempt, which must not be undone.
            var failed = Envelope.Parser.ParseFrom(current.Memory.Span);
            failed.Message = FailedAttempts.Add(failed.Message, reply, context.NowMs);
            // That attempt has derived its identifiers without the cause, so the next one must too.
            if (reply.Protocol < EntityRequest.SeedsProtocol)
                failed.Message.Cause = ByteString.Empty;
            var retryMs = (context.Now + FailedAttempts.DelayOf(failed.Message, reply)).ToUnixTimeMilliseconds();
            transaction.Store(queued[reply.Delivered].Key, StoredValue.Due(failed.ToByteArray(), retryMs));
        });
        if (reply.Delivered < queued.Count || IsAwaited(own, outbox, queued.Count))
            shard.WriteDeferred();
        await acknowledgement.ConfigureAwait(false);
        if (reply.Delivered > 0 && Read(MessageBundles.QueueKeyOf(own)) is not null)
            shard.Worker!.NoteDue(MessageBundles.QueueKeyOf(own), 0);
        return reply.IsDone || reply.WasAttempted
            ? NextDueMs(outbox)
            : await DelayAsync($"{own.Text} to {receiver.Text}", reply, delivery.SentMs).ConfigureAwait(false);
    }

    private long? NextDueMs(StateKey outbox)
    {
        using var view = shard.View();
        return view.From(outbox, outbox.Name).Select(one => one.Value.DueMs).FirstOrDefault();
    }

    /// <summary>Whether other messages wait for the deletion of the delivered ones, or may need their room.</summary>
    private bool IsAwaited(Address own, StateKey outbox, int delivered)
    {
        using var view = shard.View();
        return view.From(outbox, outbox.Name).Skip(delivered).Any()
            || view.Ahead(MessageBundles.QueueKeyOf(own)) is not null
            || delivered * DeferredWrites.MaxCount > context.Options.MaxOutbox / 4;
    }

    private ValueTask WriteAsync(string key, Action<ShardTransaction> body) =>
        shard.Write(key, body) is { } batch ? shard.ConfirmAsync(batch, key, default) : default;

    /// <summary>Returns when to try again.</summary>
    private async Task<long> DelayAsync(string subject, EntityReply reply, long startMs)
    {
        if (delayLog.IsDue(context.NowMs))
            LogDelayed(context.Log, subject, reply.Cause);
        if (reply.Outcome != Outcome.Overloaded)
            return startMs + PauseMs;
        // The work keeps its place meanwhile, so the other work for the same busy entity waits too (E15).
        await Task.Delay(TimeSpan.FromMilliseconds(PauseMs), context.Transport.Time).ConfigureAwait(false);
        return context.NowMs;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Timers or messages are delayed, such as {Subject}. {Cause}")]
    private static partial void LogDelayed(ILogger logger, string subject, string cause);
}
