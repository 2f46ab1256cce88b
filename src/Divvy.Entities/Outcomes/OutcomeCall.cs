using Divvy.Entities.Protocol;

namespace Divvy.Entities;

/// <summary>Runs an <see cref="OutcomeWait"/> as a part of the request that makes it, if there is one.</summary>
/// <param name="call">The call of the method.</param>
/// <param name="timeout">How long it waits, which can be infinite.</param>
internal sealed class OutcomeCall(OutgoingCall call, TimeSpan timeout)
{
    /// <inheritdoc cref="OutcomeWait.RunAsync"/>
    /// <exception cref="OperationCanceledException">The caller has cancelled, or the wait is handed back.</exception>
    public async Task<EntityReply> RunAsync(CancellationToken cancellation)
    {
        var attempt = KeyedRequest.Responder;
        var waits = attempt?.BeginWait();
        var earlierOutcomes = waits?.Outcomes;
        // The handler of a request with a record outlives its client, but must not do so for ever.
        var clientLeft = attempt is not null && timeout == Timeout.InfiniteTimeSpan ? attempt.ClientLeft : default;
        using var scope = new WaitScope(call.Transport, cancellation, clientLeft);
        call.Transport.StepInterceptor?.NoteWait(scope.Token);
        var hasOutcome = false;
        try
        {
            var reply = await scope.AwaitAsync(SendAsync(attempt is not null, scope.Token)).ConfigureAwait(false);
            if (reply.IsEmpty && scope.Token.IsCancellationRequested)
                throw await scope.ExplainEndAsync().ConfigureAwait(false);
            hasOutcome = !reply.IsEmpty && (reply.IsDone || reply.IsFault);
            return reply;
        }
        finally
        {
            // Of several waits that race, the handler cancels those that have lost.
            var hasLost = cancellation.IsCancellationRequested && waits?.Outcomes > earlierOutcomes;
            if (hasOutcome)
                waits?.NoteOutcome(SharedPolls.Question.Of(call));
            else if (!hasLost)
                waits?.NoteOpen(SharedPolls.Question.Of(call));
        }
    }

    /// <summary>It is asynchronous, so that a token that is cancelled already fails the task.</summary>
    private async ValueTask<EntityReply> SendAsync(bool isJournaled, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        return await (call with { Operation = WaitAsync }).SendAsync(cancellation).ConfigureAwait(false);

        async ValueTask<EntityReply> WaitAsync(long number, CancellationToken token)
        {
            var reply = await new OutcomeWait(call, timeout).RunAsync(token).ConfigureAwait(false);
            // A journal must not take a cancellation for the timeout.
            if (isJournaled && reply.IsEmpty)
                token.ThrowIfCancellationRequested();
            return reply;
        }
    }
}
