using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>Responds to the callers that wait until a read-only method of one shard's entities has a result (E38 in
/// docs/design/entities.md). It runs the method as an ordinary read, and again after each commit that has changed the
/// entity's data. In between it holds no turn, and it ends as soon as the shard is to move. Thread-safe.</summary>
internal sealed class OutcomePolls(EntityContext context, OpenShard shard, TurnRunner turns)
{
    /// <summary>A poll rests so many times as long as its last read has taken, so that the polls of a busy entity
    /// leave most of the time to its other turns.</summary>
    private const int RestFactor = 4;

    private static readonly TimeSpan longestRest = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, WatchedKey> watched = [];

    public async Task<EntityReply> ReadAsync(string key, EntityRequest request, TurnCaller caller)
    {
        var watch = Enter(key);
        var mayWait = context.Polls.Enter(caller.Shard!.IsForwarded);
        try
        {
            var reply = await WaitAsync(watch, request, caller, mayWait).ConfigureAwait(false);
            if (caller.IsLeaving)
                reply.PauseMs = PollLimit.MovePauseMs;
            else if (!mayWait && request.WaitMs > 0)
                reply.PauseMs = PollLimit.BusyPauseMs;
            return reply;
        }
        finally
        {
            context.Polls.Leave();
            Leave(watch);
        }
    }

    private async Task<EntityReply> WaitAsync(WatchedKey watch, EntityRequest request, TurnCaller caller, bool mayWait)
    {
        var time = shard.Time;
        var start = time.GetTimestamp();
        var longest = TimeSpan.FromMilliseconds(mayWait ? request.WaitMs : 0);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(caller.Token, caller.Shard!.Leaving);
        while (true)
        {
            // Taken before the read, so that no later commit is missed.
            var changed = watch.NextChange;
            var began = time.GetTimestamp();
            var reply = await ReadOnceAsync(watch, request, caller, end.Token).ConfigureAwait(false);
            var rest = RestFactor * time.GetElapsedTime(began);
            var left = longest - time.GetElapsedTime(start);
            if (!reply.IsEmpty || reply.Exists != request.HadState || left <= TimeSpan.Zero)
                return reply;
            var rested = Task.Delay(rest < longestRest ? rest : longestRest, time, end.Token);
            await Task.WhenAll(changed, rested).WaitAsync(left, time, end.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!changed.IsCompleted || end.IsCancellationRequested)
                return reply;
        }
    }

    private async Task<EntityReply> ReadOnceAsync(
        WatchedKey watch, EntityRequest request, TurnCaller caller, CancellationToken end)
    {
        var source = new PollSource(request.Call);
        var turn = turns.NewTurn(request.Type, watch.Key, source, caller);
        turn.IsReadOnly = true;
        if (turn.Method is { IsReadOnly: false })
            return EntityReply.Failed(Outcome.UnknownMethod, $"The owner's version of {turn} is not read-only.");
        if (!await watch.TryBeginReadAsync(end).ConfigureAwait(false))
            return new(EntityReply.Failed(Outcome.Retry, "The shard is about to move.")) { HasNotBegun = true };
        try
        {
            var reply = await turns.RunAsync(turn, caller.Token).ConfigureAwait(false);
            reply.IsEmpty = reply.IsDone && turn.HasReturnedNull;
            reply.Exists = source.HasState;
            return reply;
        }
        finally
        {
            watch.EndRead();
        }
    }

    private WatchedKey Enter(string key)
    {
        lock (watched)
        {
            if (!watched.TryGetValue(key, out var watch))
            {
                watch = new(shard, key, context.Options.MaxQueuedTurns);
                watched.Add(key, watch);
            }

            watch.Users++;
            return watch;
        }
    }

    private void Leave(WatchedKey watch)
    {
        lock (watched)
        {
            watch.Users--;
            if (watch.Users > 0)
                return;
            watched.Remove(watch.Key);
            watch.Dispose();
        }
    }

    /// <summary>A read that does not put off the expiry of its entity.</summary>
    private sealed class PollSource(Call call) : ITurnSource
    {
        public Invocation Invocation => call.Invocation;

        public TurnIdentity Identity => new("wait", "");

        public bool IsCall => true;

        public bool IsUse => false;

        public bool HasState { get; private set; }

        public EntityReply? Begin(EntityTurn turn, scoped in ShardView view)
        {
            HasState = view.Ahead(new(turn.Key, turn.Type)) is not null;
            return null;
        }

        public void End(EntityTurn turn, EntityReply reply)
        {
        }
    }
}
