using System.Globalization;
using Divvy.Core.Streams;
using Divvy.Simulation.Streams;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Consumers;

/// <summary>One of several streams. Its sequence numbers occur in no other shard or stream.</summary>
/// <param name="world">The world.</param>
/// <param name="arn">Its ARN.</param>
/// <param name="number">Its number in the run.</param>
/// <param name="random">Draws its size and age.</param>
internal sealed class NamedStream(SimWorld world, string arn, int number, SimRandom random)
{
    private const long NumbersOfAShard = 1_000_000;
    private const long ShardsOfAStream = 1_000;

    public string Arn => arn;

    /// <summary>What an application's settings call it.</summary>
    public required string Name { get; init; }

    public SimStream Content { get; } = new(world, random.Between(1, 3), new Dictionary<string, StreamLease>());

    /// <summary>Streams are often created in the same second.</summary>
    public DateTimeOffset Created { get; } = DateTimeOffset.FromUnixTimeSeconds(1_000 + random.Below(3));

    /// <summary>How many of the user's records each of its records holds.</summary>
    public int AggregateSize { get; } = random.Pick([1, 1, 3]);

    /// <summary>The number of the user's records in a shard.</summary>
    public long CountOf(string shard) => Content.Shards[shard].Last * AggregateSize;

    /// <summary>The sequence number of a shard's record, of which the first is 1.</summary>
    public string SequenceNumberOf(string shard, long record) =>
        (StartOf(shard) + record).ToString(CultureInfo.InvariantCulture);

    /// <summary>The reverse of <see cref="SequenceNumberOf"/>. Null: the number is another shard's.</summary>
    public long? RecordOf(string shard, string sequenceNumber)
    {
        var record = long.Parse(sequenceNumber, CultureInfo.InvariantCulture) - StartOf(shard);
        return record is > 0 and < NumbersOfAShard ? record : null;
    }

    /// <summary>How many of the user's records a checkpoint covers. Null: it is another shard's.</summary>
    public long? CoveredBy(string shard, Checkpoint checkpoint)
    {
        if (!checkpoint.IsRecord)
            return checkpoint.IsShardEnd ? CountOf(shard) : 0;
        return ((RecordOf(shard, checkpoint.SequenceNumber) - 1) * AggregateSize) + checkpoint.SubSequenceNumber + 1;
    }

    private long StartOf(string shard) =>
        (((number + 1) * ShardsOfAStream) + long.Parse(shard[^3..], CultureInfo.InvariantCulture)) * NumbersOfAShard;
}
