using Divvy.Rpc;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Storage;

/// <summary>Makes the report about a namespace's store that an instance sends to operators. One caller at a time.
/// </summary>
internal sealed class StoreMonitor(OpenShards shards)
{
    private const int SecondsBetweenInspections = 60;
    private const int SecondsAfterFailure = 10;

    private readonly Queue<(long Changes, long Hits, long Misses)> seconds = [];
    private volatile DatabaseReport? database;
    private int secondsToInspection = 1;

    /// <summary>Called with each report; null: the instance hosts no entities.</summary>
    public Func<EntitiesReport>? TakeEntitiesReport { get; set; }

    public IReadOnlyList<string> EmptySettings { get; set; } = [];

    /// <summary>Lists the instance's <see cref="Rpc.Omissions"/>.</summary>
    public Func<IEnumerable<string>> FindOmissions { get; set; } = static () => [];

    /// <summary>Call it once a second. It does not wait for the engine.</summary>
    public StoreReport Take(string space)
    {
        if (shards.Client.Engine is IMonitoredEngine engine && Interlocked.Decrement(ref secondsToInspection) == 0)
            _ = InspectAsync(engine, space);
        var open = shards.All.ToList();
        var uses = open.ConvertAll(shard => shard.Loader?.TakeCounts() ?? default);
        seconds.Enqueue((shards.Client.Commits.TakeChanges(), uses.Sum(one => one.Hits), uses.Sum(one => one.Misses)));
        if (seconds.Count > RecentCalls.Seconds)
            seconds.Dequeue();
        return new StoreReport
        {
            Commits = shards.Client.Commits.Attempts.Take(),
            Changes = seconds.Sum(second => second.Changes),
            CacheHits = seconds.Sum(second => second.Hits),
            CacheMisses = seconds.Sum(second => second.Misses),
            FullestShardPercent = open.Select(shard => shard.FillPercent).DefaultIfEmpty().Max(),
            Database = database,
            Entities = TakeEntitiesReport?.Invoke(),
            EmptySettings = { EmptySettings },
            Omissions = { FindOmissions().Concat(database?.LacksDurability == true ? [Omissions.NoDurability] : []) },
            ListsOmissions = true,
        };
    }

    private async Task InspectAsync(IMonitoredEngine engine, string space)
    {
        var wait = SecondsAfterFailure;
        try
        {
            database = await engine.InspectAsync(space, CancellationToken.None).ConfigureAwait(false);
            if (database.Owner is not "")
                wait = SecondsBetweenInspections;
        }
        catch (ShardStoreException)
        {
            // The guard reports a database that fails.
            database = null;
        }
        finally
        {
            Volatile.Write(ref secondsToInspection, wait);
        }
    }
}
