using Divvy.Client.Storage;

namespace GameSessions;

/// <summary>The timers of one shard. A timer only triggers a check: the stored game decides what happens, so one that
/// is out of date, or set twice, does no harm.</summary>
internal sealed class ShardClock : IAsyncDisposable
{
    private static readonly TimeSpan retryAfter = TimeSpan.FromSeconds(1);

    private readonly PriorityQueue<string, DateTimeOffset> timers = new();
    private readonly PeriodicTimer ticks = new(TimeSpan.FromMilliseconds(100));
    private readonly ShardStore store;
    private readonly ILogger logger;
    private readonly Task running;

    public ShardClock(ShardStore store, ILogger logger)
    {
        (this.store, this.logger) = (store, logger);
        running = RunAsync();
    }

    public void Set(string id, DateTimeOffset due)
    {
        lock (timers)
            timers.Enqueue(id, due);
    }

    /// <summary>Stores a game's new state. Its timer is set first: a write that seems to fail may have happened.
    /// </summary>
    public Task<Game?> ChangeAsync(string id, Func<Game?, Game?> change) => store.TransactAsync(id, transaction =>
    {
        var before = transaction.Get<Game>(id);
        if (change(before) is not { } after || after == before)
            return before;
        if (after.Winner is null)
            Set(id, after.Deadline);
        transaction.Set(id, after, Game.Kept);
        return after;
    });

    /// <summary>Returns when no timer is running any more.</summary>
    public async ValueTask DisposeAsync()
    {
        ticks.Dispose();
        await running;
    }

    private async Task RunAsync()
    {
        while (await ticks.WaitForNextTickAsync())
        {
            var now = DateTimeOffset.UtcNow;
            await Task.WhenAll(TakeDue(now).Select(id => FireAsync(id, now)));
        }
    }

    private HashSet<string> TakeDue(DateTimeOffset now)
    {
        HashSet<string> ids = [];
        lock (timers)
        {
            while (timers.TryPeek(out _, out var due) && due <= now)
                ids.Add(timers.Dequeue());
        }
        return ids;
    }

    private async Task FireAsync(string id, DateTimeOffset now)
    {
        try
        {
            await ChangeAsync(id, game => game?.TimeOut(now));
        }
        catch (ShardStoreException failure)
        {
            logger.LogWarning("Retrying the timer of {Game}: {Reason}", id, failure.Message);
            Set(id, now + retryAfter);
        }
    }
}
