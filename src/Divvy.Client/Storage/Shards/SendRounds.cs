using Divvy.Client.Hosting;

namespace Divvy.Client.Storage;

/// <summary>Sends the batches of shards in rounds, one round at a time. While a round is in flight, the transactions of
/// the next gather in their shards. So they share one sync of the store's log, however many shards they change.
/// Thread-safe.</summary>
internal sealed class SendRounds(TimeProvider time)
{
    private readonly Lock gate = new();
    private List<Committer> waiting = [];

    /// <summary>The number of the round in flight; 0: there is none.</summary>
    private long current;

    private long started;
    private long currentAtLastTick;

    /// <summary>Includes a shard in the next round, and starts that if none is in flight. Call it without a shard's
    /// lock.</summary>
    public void Join(Committer committer)
    {
        lock (gate)
            waiting.Add(committer);
        _ = RunAsync(after: 0);
    }

    /// <summary>Call it once a second. A batch that is stuck then no longer delays other shards.</summary>
    public void Tick()
    {
        long slow;
        lock (gate)
        {
            slow = currentAtLastTick;
            currentAtLastTick = current;
        }

        _ = RunAsync(slow);
    }

    private async Task RunAsync(long after)
    {
        while (TakeRound(ref after) is { } round)
        {
            // Under load, this loop outlives the writer that has started it.
            AmbientContext.Clear();
            if (round[0].Table is not null)
            {
                await WriteGathering.WaitAsync(time).ConfigureAwait(false);
                AddWaiting(round);
            }

            var sends = new Task[round.Count];
            if (round.Count > 1 && round[0].Table is { } table)
                table.Source.ProposeTogether(Start);
            else
                Start();
            await Task.WhenAll(sends).ConfigureAwait(false);

            void Start()
            {
                for (var index = 0; index < sends.Length; index++)
                    sends[index] = round[index].SendNextAsync();
            }
        }
    }

    private void AddWaiting(List<Committer> round)
    {
        lock (gate)
        {
            round.AddRange(waiting);
            waiting.Clear();
        }
    }

    /// <summary>Ends a round and begins the next. Null: nothing waits, or another round has begun.</summary>
    private List<Committer>? TakeRound(ref long number)
    {
        lock (gate)
        {
            if (current != number)
                return null;
            current = waiting.Count == 0 ? 0 : ++started;
            number = current;
            if (current == 0)
                return null;
            var round = waiting;
            waiting = [];
            return round;
        }
    }
}
