using Divvy.Core.Streams;
using Divvy.Core.Tests.Streams.Scenarios;

namespace Divvy.Core.Tests.Streams.Changeover;

/// <summary>What a worker of the Java KCL does to the lease table, with its default times, after its source:
/// <c>DynamoDBLeaseRenewer</c>, <c>DynamoDBLeaseTaker</c> (2), <c>DynamoDBLeaseDiscoverer</c> and
/// <c>LeaseAssignmentManager</c> (3; without its balancing, which moves leases only between workers with metrics).</summary>
internal sealed class KclWorker(string name, int version, LeaseWorld world)
{
    private readonly TimeSpan born = world.Now;
    private readonly Dictionary<string, (long Counter, TimeSpan Since)> seen = [];
    private TimeSpan renewAt = world.Now;
    private TimeSpan discoverAt = world.Now;
    private TimeSpan scanAt = world.Now;

    public string Name => name;

    /// <summary>A worker of KCL 3 in the mode that is compatible with KCL 2: it reports metrics and hands leases over, but
    /// takes leases as KCL 2 does, and no leader assigns any.</summary>
    public bool IsCompatible { get; init; }

    /// <summary>What it reads, with the counter it expects.</summary>
    public SortedDictionary<string, long> Holds { get; } = new(StringComparer.Ordinal);

    /// <summary>It just ends its renewals.</summary>
    public TimeSpan? StoppedAt { get; set; }

    /// <summary>Reported first after 2 s, and believed for a minute.</summary>
    public bool HasMetrics =>
        version == 3 && world.Now - born >= TimeSpan.FromSeconds(2) && !(world.Now - StoppedAt > TimeSpan.FromSeconds(60));

    /// <param name="led">If it leads: the workers with metrics.</param>
    public void Step(IReadOnlyList<string>? led)
    {
        if (IsDue(ref renewAt, 3.308))
            Holds.Keys.ToList().ForEach(Renew);
        var isAssigned = version == 3 && !IsCompatible;
        if (isAssigned && IsDue(ref discoverAt, 9.975))
        {
            foreach (var row in world.Table.Values.Where(row => row.Owner == name && row.YieldingOwner is null))
                Holds.TryAdd(row.Key, row.Counter);
        }

        if (!isAssigned && IsDue(ref scanAt, 20.05))
            Take(Available());
        if (isAssigned && led is { Count: > 0 } && IsDue(ref scanAt, 20))
        {
            foreach (var row in Available())
                world.Put(row with { Owner = led.MinBy(CountOf), YieldingOwner = null, Counter = row.Counter + 1 });
        }
    }

    /// <summary>Its writes ask for the counter alone.</summary>
    public bool Write(string key, Func<StreamLease, StreamLease> change)
    {
        if (world.Table[key].Counter != Holds[key])
        {
            Holds.Remove(key);
            return false;
        }

        world.Put(change(world.Table[key]) with { Counter = ++Holds[key] });
        return true;
    }

    private void Renew(string key)
    {
        if (!Write(key, row => row with { HasThroughput = version == 3 }) || version == 2 || world.Table[key].YieldingOwner != name)
            return;
        Write(key, row => row with { YieldingOwner = null });
        Holds.Remove(key);
    }

    private void Take(List<StreamLease> available)
    {
        var counts = world.Table.Values.Except(available).CountBy(row => row.Owner!).ToDictionary();
        counts.TryAdd(name, 0);
        var target = (world.Table.Count + counts.Count - 1) / counts.Count;
        var (needed, most) = (target - counts[name], counts.MaxBy(worker => worker.Value));
        if (available.Count == 0 && (most.Value > target || (most.Value == target && needed > 1)))
            available.Add(world.Table.Values.First(row => row.Owner == most.Key));
        foreach (var row in available.Take(needed))
            world.Put(row with { Owner = name, Counter = Holds[row.Key] = row.Counter + 1 });
    }

    private List<StreamLease> Available()
    {
        foreach (var row in world.Table.Values.Where(row => !seen.TryGetValue(row.Key, out var last) || last.Counter != row.Counter))
            seen[row.Key] = (row.Counter, world.Now);
        return [.. world.Table.Values.Where(row => row.Owner is null || world.Now - seen[row.Key].Since > TimeSpan.FromSeconds(10))];
    }

    private int CountOf(string worker) => world.Table.Values.Count(row => row.Holder == worker);

    private bool IsDue(ref TimeSpan at, double everySeconds)
    {
        if (world.Now < at)
            return false;
        while (at <= world.Now)
            at += TimeSpan.FromSeconds(everySeconds);
        return true;
    }
}
