using Divvy.Entities.Protocol;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Lets the equal waits of one process share a poll. It is cancelled when the last of them has left.
/// Thread-safe.</summary>
internal sealed class SharedPolls
{
    private readonly Dictionary<Question, Poll> polls = [];

    /// <summary>Joins the poll that asks the same question, or starts one. Its reply must not be changed.</summary>
    /// <param name="question">What it asks.</param>
    /// <param name="start">Starts a poll.</param>
    /// <param name="stopping">The process stops, which ends its polls anyway.</param>
    /// <param name="cancellation">Ends the wait with null. A stop ends thousands, whose exceptions would take seconds.
    /// </param>
    public async Task<EntityReply?> AskAsync(
        Question question, Func<CancellationToken, Task<EntityReply>> start, CancellationToken stopping,
        CancellationToken cancellation)
    {
        var poll = Join(question, start);
        try
        {
            var waiting = poll.Reply.WaitAsync(cancellation);
            await ((Task)waiting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return waiting.IsCanceled ? null : await waiting.ConfigureAwait(false);
        }
        finally
        {
            if (Leave(question, poll) && !stopping.IsCancellationRequested)
                await poll.End.CancelSafelyAsync().ConfigureAwait(false);
        }
    }

    private Poll Join(Question question, Func<CancellationToken, Task<EntityReply>> start)
    {
        lock (polls)
        {
            if (!polls.TryGetValue(question, out var poll) || poll.Reply.IsCompleted)
            {
                // Not disposed: it has no timer.
                var end = new CancellationTokenSource();
                // It is not part of the request that happens to start it.
                using (ExecutionContext.SuppressFlow())
                    poll = new(Task.Run(() => start(end.Token)), end);
                polls[question] = poll;
            }

            poll.Waiters++;
            return poll;
        }
    }

    /// <summary>Returns whether nobody waits for the poll any more.</summary>
    private bool Leave(Question question, Poll poll)
    {
        lock (polls)
        {
            poll.Waiters--;
            if (poll.Waiters > 0)
                return false;
            if (ReferenceEquals(polls.GetValueOrDefault(question), poll))
                polls.Remove(question);
            return true;
        }
    }

    /// <summary>All that decides the reply to a poll.</summary>
    /// <param name="Target">The entity.</param>
    /// <param name="Invocation">The method, its arguments and its context.</param>
    /// <param name="HadState">Whether the entity had a state in the last reply.</param>
    public readonly record struct Question(string Target, ByteString Invocation, bool HadState)
    {
        /// <summary>The correlation identifier decides nothing, and would keep all requests from sharing a poll.
        /// </summary>
        public static Question Of(OutgoingCall call, bool hadState = false)
        {
            var invocation = call.Call.Invocation.Clone();
            invocation.Context?.ClearCorrelationId();
            return new(call.Target, invocation.ToByteString(), hadState);
        }
    }

    private sealed record Poll(Task<EntityReply> Reply, CancellationTokenSource End)
    {
        public int Waiters { get; set; }
    }
}
