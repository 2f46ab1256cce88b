using Divvy.Core.Streams;

namespace Divvy.Kinesis.Leases;

/// <summary>The unfinished leases of one stream as a worker has last read them. A later read that lacks one, or has an
/// older one, shows that the lease store was emptied or restored (D9 in docs/design/history.md). Pure.</summary>
/// <param name="Seen">The leases, including lost ones until they exist again.</param>
internal sealed record LeaseHistory(IReadOnlyList<StreamLease> Seen)
{
    public static LeaseHistory Empty { get; } = new([]);

    /// <summary>The leases that the last read has lacked, although their shards still need them.</summary>
    public IReadOnlyList<StreamLease> Lost { get; private init; } = [];

    /// <summary>The number of leases that the last read has shown with a lower counter than before.</summary>
    public int Older { get; private init; }

    /// <summary>The history after another linearizable read.</summary>
    public LeaseHistory After(StreamLook look)
    {
        // A stream that is being created lists no shards, which proves nothing.
        if (look.Shards.Count == 0)
            return new(Seen);
        var present = look.Leases.Except(look.Former).ToDictionary(ShardOf, StringComparer.Ordinal);
        var earlier = Seen.Except(FormerStream.Find(look.Shards, Seen, look.Epoch).Leases).ToList();
        var absent = earlier.FindAll(lease => !present.ContainsKey(ShardOf(lease)));
        var lost = absent.Count == 0 ? [] : FindNeeded(absent, look.Shards, [.. present.Values]);
        var unfinished = present.Values.Where(static lease => !lease.IsFinished);
        // A lease that is created again starts with a new counter.
        return new([.. unfinished, .. lost.Select(static lease => lease with { Counter = 0 })])
        {
            Lost = lost,
            Older = earlier.Count(lease => present.GetValueOrDefault(ShardOf(lease))?.Counter < lease.Counter),
        };
    }

    /// <summary>Leaves out those that have finished since, and were removed because their children have begun.
    /// </summary>
    private static List<StreamLease> FindNeeded(
        List<StreamLease> absent, IReadOnlyList<StreamShard> shards, IReadOnlyList<StreamLease> present)
    {
        var missing = ShardSync.Missing(shards, present, parentsFirst: false, Checkpoint.TrimHorizon, shard => shard);
        var needed = missing.Select(static lease => lease.Key).ToHashSet(StringComparer.Ordinal);
        return absent.FindAll(lease => needed.Contains(ShardOf(lease)));
    }

    private static string ShardOf(StreamLease lease) => StreamIdentity.ShardOf(lease.Key);
}
