using Divvy.Core.Streams;
using Divvy.Simulation.World;
using Divvy.Streams.Kinesis;

namespace Divvy.Simulation.Streams;

/// <summary>A stream: shards that are split and merged, each with numbered records until it is closed. It may be
/// deleted and made again under its name: then its shards have the old names and other records.</summary>
/// <param name="world">The world.</param>
/// <param name="shards">How many it begins with.</param>
/// <param name="leases">The application's leases: what comes into being when it has begun, it has to read.</param>
internal sealed class SimStream(SimWorld world, int shards, IReadOnlyDictionary<string, StreamLease> leases) : IShardSource
{
    public const string Name = "events";

    /// <summary>Numbers of records that lie between those of two streams.</summary>
    private const long NumbersOfAStream = 1_000_000;

    private readonly SimRandom random = world.Fork("stream");
    private readonly SimRandom load = world.Fork("stream's load");
    private SortedDictionary<string, SimShard> all = Begin(shards, 0, isOwed: false);

    public IReadOnlyDictionary<string, SimShard> Shards => all;

    /// <summary>When it was created, in seconds; also which of the streams of its name it is.</summary>
    public long Epoch { get; private set; }

    /// <summary>Share of calls that are refused for load.</summary>
    public double Throttling { get; set; }

    public IEnumerable<SimShard> Open => all.Values.Where(static shard => !shard.Shard.IsClosed);

    /// <summary>Whether the next call is refused for load.</summary>
    public bool Throttles() => load.Chance(Throttling);

    /// <summary>Puts a record into each open shard.</summary>
    public void Produce()
    {
        foreach (var shard in Open)
            shard.Last++;
    }

    /// <summary>Splits a shard in two.</summary>
    public void Split()
    {
        var open = Open.Where(static shard => shard.Shard.HashKeys.End > shard.Shard.HashKeys.Start).ToList();
        var shard = random.Pick(open);
        var (start, end) = (shard.Shard.HashKeys.Start, shard.Shard.HashKeys.End);
        var middle = start + ((end - start) / 2);
        shard.Close();
        Add(new HashKeyRange(start, middle), shard.Shard.Id);
        Add(new HashKeyRange(middle + 1, end), shard.Shard.Id);
    }

    /// <summary>Merges two adjacent shards.</summary>
    public void Merge()
    {
        var open = Open.OrderBy(static shard => shard.Shard.HashKeys.Start).ToList();
        if (open.Count < 2)
            return;
        var first = random.Below(open.Count - 1);
        var (low, high) = (open[first], open[first + 1]);
        low.Close();
        high.Close();
        Add(new HashKeyRange(low.Shard.HashKeys.Start, high.Shard.HashKeys.End), low.Shard.Id, high.Shard.Id);
    }

    /// <summary>Deletes the stream and makes it again.</summary>
    public void MakeAgain()
    {
        Epoch++;
        all = Begin(shards, Epoch * NumbersOfAStream, isOwed: leases.Count > 0);
        world.Trace.Add(TraceKind.Phase, Name, $"deleted and made again, {shards} shards");
    }

    public ValueTask<DateTimeOffset?> GetCreationTimeAsync(string stream, CancellationToken cancellationToken) =>
        Answer<DateTimeOffset?>(DateTimeOffset.FromUnixTimeSeconds(Epoch));

    public ValueTask<IReadOnlyList<StreamShard>> ListShardsAsync(string stream, CancellationToken cancellationToken) =>
        Answer<IReadOnlyList<StreamShard>>([.. all.Values.Select(static shard => shard.Shard)]);

    private ValueTask<T> Answer<T>(T answer) => Throttles()
        ? ValueTask.FromException<T>(new ThroughputExceededException("Rate exceeded", "LimitExceededException"))
        : ValueTask.FromResult(answer);

    private static SortedDictionary<string, SimShard> Begin(int count, long first, bool isOwed)
    {
        var begun = new SortedDictionary<string, SimShard>(StringComparer.Ordinal);
        var width = UInt128.MaxValue / (UInt128)count;
        for (var number = 0; number < count; number++)
        {
            var end = number == count - 1 ? UInt128.MaxValue : (width * (UInt128)(number + 1)) - 1;
            var shard = new StreamShard(IdOf(number), [], new HashKeyRange(width * (UInt128)number, end), false);
            begun.Add(shard.Id, new SimShard(shard, first) { IsOwed = isOwed });
        }

        return begun;
    }

    private void Add(HashKeyRange range, params string[] parents)
    {
        var shard = new StreamShard(IdOf(all.Count), [.. parents], range, false);
        var isOwed = parents.Any(parent => all[parent].IsOwed || leases.ContainsKey(parent));
        all.Add(shard.Id, new SimShard(shard, Epoch * NumbersOfAStream) { IsOwed = isOwed });
    }

    private static string IdOf(int number) => $"shardId-{number:000000000000}";
}
