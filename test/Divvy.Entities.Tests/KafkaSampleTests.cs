using System.Buffers.Binary;
using Confluent.Kafka;
using Divvy.Entities.Tests.Fixtures;
using Divvy.TestKit;
using KafkaTotals;

namespace Divvy.Entities.Tests;

/// <summary>samples/KafkaTotals, against the mock cluster of librdkafka.</summary>
[Trait("Category", "Slow")]
public sealed class KafkaSampleTests : IAsyncLifetime
{
    private readonly MockCluster mock = new();
    private IProducer<string?, byte[]?> producer = null!;
    private World world = null!;

    private SourcePartition Partition => world.ClientFor("ann").GetPartition("orders", "0");

    public async Task InitializeAsync()
    {
        producer = new ProducerBuilder<string?, byte[]?>(new ProducerConfig { BootstrapServers = mock.Brokers }).Build();
        await ProduceAsync(1, 2);
        world = await World.StartAsync(more: services => services.AddKafkaTotals(mock.Brokers));
        await Partition.ReachesAsync(2);
    }

    public async Task DisposeAsync()
    {
        await world.DisposeAsync();
        producer.Dispose();
        mock.Dispose();
    }

    [Fact]
    public async Task Records_AreCountedOnceThroughACrash_AndTotalsArePublishedInOrder()
    {
        await ProduceAsync(null, 10, 20);
        await world.Cluster.OwnerOf("orders/0").CrashAsync();

        await Partition.ReachesAsync(5);
        (await world.ClientFor("ann").Get<Totals>("ann").ReadAsync()).ShouldBe(new(30, 5));
        await world.Cluster.WaitForEntitiesAsync();
        using var consumer = new ConsumerBuilder<string, byte[]>(new ConsumerConfig { BootstrapServers = mock.Brokers, GroupId = "test" }).Build();
        consumer.Assign(Enumerable.Range(0, 4).Select(number => new TopicPartitionOffset("totals", number, Offset.Beginning)));
        using var patience = new CancellationTokenSource(Eventually.Patience);
        var published = Enumerable.Range(0, 100).Select(_ => consumer.Consume(patience.Token).Message);
        published.DistinctBy(one => BinaryPrimitives.ReadInt64BigEndian(one.Headers.GetLastBytes("version"))).Take(5)
            .Select(one => BinaryPrimitives.ReadInt64BigEndian(one.Value)).ShouldBe([1, 3, 0, 10, 30]);
    }

    [Fact]
    public async Task Topic_ThatIsRecreated_IsReportedByItsIdentifier()
    {
        mock.Recreate();
        await ProduceAsync(100, 100, 100);

        await Partition.StopsAsync(SourceProblem.Replaced, "created again");
        await Partition.ReplayAsync();
        await Partition.ReachesAsync(3);
        (await world.ClientFor("ann").Get<Totals>("ann").ReadAsync()).Sum.ShouldBe(303);
    }

    [Fact]
    public async Task Records_ThatRetentionHasRemoved_AreReported()
    {
        mock.Expire(partition: 0, before: 1);

        await Partition.ReplayAsync(0);

        await Partition.StopsAsync(SourceProblem.Expired, "skip to offset 1");
    }

    /// <summary>Null is a tombstone.</summary>
    private async Task ProduceAsync(params long?[] amounts)
    {
        foreach (var amount in amounts)
            await producer.ProduceAsync(new TopicPartition("orders", 0), new() { Key = "ann", Value = amount is { } one ? Serializers.Int64.Serialize(one, default) : null });
    }
}
