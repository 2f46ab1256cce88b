using Divvy.Entities.Protocol;

namespace Divvy.Entities;

/// <summary>One caller's wait until a read-only method has a result (E38 in docs/design/entities.md). It polls whoever
/// owns the entity, so it outlasts moves and crashes.</summary>
/// <param name="call">The call of the method.</param>
/// <param name="timeout">How long it waits, which can be infinite.</param>
internal sealed class OutcomeWait(OutgoingCall call, TimeSpan timeout)
{
    private readonly EntityTransport transport = call.Transport;
    private readonly long start = call.Transport.Time.GetTimestamp();

    /// <summary>Whether the entity had a state when the method last returned null; null: it has not run yet.</summary>
    private bool? hadState;

    /// <summary>The owner is of a release that replies at once, and rejects a client that asks it to wait.</summary>
    private bool isOwnerOlder;

    private TimeSpan Left =>
        timeout == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : timeout - transport.Time.GetElapsedTime(start);

    /// <summary>A poll must end well before the deadline of its call.</summary>
    private TimeSpan LongestPoll => transport.Options.CallTimeout * 2 / 3;

    /// <summary>Returns the method's result or failure, or an empty reply when the time is up. After the
    /// cancellation, it returns an empty one too, or throws.</summary>
    public async ValueTask<EntityReply> RunAsync(CancellationToken cancellation)
    {
        for (var failures = 0; ;)
        {
            // The first read is its own and is never cut short, so that it finds an outcome that exists already.
            var reply = hadState is null
                ? await AskAsync(TimeSpan.Zero, cancellation).ConfigureAwait(false)
                : await PollAsync(cancellation).ConfigureAwait(false);
            if (reply is null)
                return new() { IsEmpty = true };
            if (FindEnd(reply) is { } end)
                return end;
            failures = reply.IsDone ? 0 : failures + 1;
            var pause = reply.IsDone
                ? Task.Delay(TimeSpan.FromMilliseconds(reply.PauseMs), transport.Time, cancellation)
                : transport.PauseAsync(failures, cancellation);
            await pause.ConfigureAwait(false);
        }
    }

    /// <summary>Null: the wait continues.</summary>
    private EntityReply? FindEnd(EntityReply reply)
    {
        // Without its state, the method can have a result too, which is not the entity's outcome.
        if (IsOfDeletion(reply))
            return EntityReply.Failed(Outcome.Deleted, "The entity was deleted before it had an outcome.");
        if (reply is { IsDone: true, IsEmpty: false })
            return reply.Clone();
        if (!reply.IsDone)
        {
            // During a deployment, the shard can pass an instance that lacks the method.
            var isFinal = hadState is null
                ? reply.IsFault || Left <= TimeSpan.Zero
                : reply is { IsFault: true, IsOfVersion: false };
            return isFinal ? reply.Clone() : null;
        }

        hadState = reply.Exists;
        return null;
    }

    private bool IsOfDeletion(EntityReply reply) => hadState == true && reply is { IsDone: true, Exists: false };

    /// <summary>Null: the time is up, or the wait is cancelled.</summary>
    private async Task<EntityReply?> PollAsync(CancellationToken cancellation)
    {
        var left = Left;
        if (left <= TimeSpan.Zero)
            return null;
        // A poll with its retries ends within the deadline of a call.
        var limit = 2 * transport.Options.CallTimeout;
        using var late = new SafeTimeout(left < limit ? left : limit, transport.Time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation, late.Token);
        var question = SharedPolls.Question.Of(call, hadState == true);
        var reply = await transport.Polls
            .AskAsync(question, token => AskAsync(LongestPoll, token), transport.Stopping, end.Token)
            .ConfigureAwait(false);
        if (reply is null)
        {
            var hasEnded = left < limit || cancellation.IsCancellationRequested;
            return hasEnded ? null : EntityReply.Failed(Outcome.Unavailable, "The owner has not responded.");
        }

        // A shared poll can have begun before this wait, and have seen the deletion of an earlier entity.
        return IsOfDeletion(reply) ? await AskAsync(TimeSpan.Zero, cancellation).ConfigureAwait(false) : reply;
    }

    private async Task<EntityReply> AskAsync(TimeSpan longest, CancellationToken cancellation)
    {
        var request = new EntityRequest { Type = call.Type, Call = call.Call };
        if (!isOwnerOlder)
        {
            request.WaitMs = (int)longest.TotalMilliseconds;
            request.HadState = hadState == true;
        }

        var reply = await transport.ReadAsync(call, request, cancellation).ConfigureAwait(false);
        if (request.HasWaitMs && reply.Outcome == Outcome.Forbidden && await MayBeOlderAsync().ConfigureAwait(false))
        {
            isOwnerOlder = true;
            return await AskAsync(longest, cancellation).ConfigureAwait(false);
        }

        isOwnerOlder = reply.Protocol < EntityRequest.KeysProtocol;
        if (reply.Outcome == Outcome.NeedsSlot)
            return EntityReply.Failed(Outcome.UnknownMethod, "The owner's version of the method is not read-only.");
        if (isOwnerOlder || !request.HasWaitMs)
        {
            reply.IsEmpty = reply.Result.Span.SequenceEqual("null"u8);
            reply.Exists = hadState == true;
            reply.PauseMs = PollLimit.BusyPauseMs;
        }

        return reply;
    }

    private async Task<bool> MayBeOlderAsync()
    {
        await transport.GreetOwnersAsync().ConfigureAwait(false);
        return transport.OlderInstances.MayLackKeyReceipts;
    }
}
