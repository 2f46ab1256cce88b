using System.Reflection;
using System.Runtime.InteropServices;
using Confluent.Kafka;
using Divvy.Entities.Tests.Fixtures;
using Divvy.TestKit;
using KafkaTotals;

namespace Divvy.Entities.Tests;

/// <summary>samples/KafkaTotals, against the mock cluster of librdkafka.</summary>
[Trait("Category", "Slow")]
public sealed class KafkaSampleTests : IAsyncLifetime
{
    private const string Library = "librdkafka";

    private readonly MockCluster mock = new();
    private IProducer<string?, byte[]?> producer = null!;
    private World world = null!;

    private SourcePartition Partition => world.ClientFor("ann").GetPartition("orders", "0");

    /// <summary>The client library has no methods for the mock cluster, and hides its native handle.</summary>
    private nint Cluster => GetCluster(
        ((SafeHandle)typeof(Handle).GetProperty("LibrdkafkaHandle", BindingFlags.Instance | BindingFlags.NonPublic)!.GetValue(mock.Owner.Handle)!)
        .DangerousGetHandle());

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
        published.DistinctBy(one => BitConverter.ToInt64(one.Headers.GetLastBytes("version"))).Take(5)
            .Select(one => BitConverter.ToInt64(one.Value)).ShouldBe([1, 3, 0, 10, 30]);
    }

    [Fact]
    public async Task Topic_ThatIsRecreated_IsReportedByItsIdentifier()
    {
        DeleteTopic(Cluster, "orders").ShouldBe(0);
        CreateTopic(Cluster, "orders", 4, 1).ShouldBe(0);
        await ProduceAsync(100, 100, 100);

        await Partition.StopsAsync(SourceProblem.Replaced, "created again");
        await Partition.ReplayAsync();
        await Partition.ReachesAsync(3);
        (await world.ClientFor("ann").Get<Totals>("ann").ReadAsync()).Sum.ShouldBe(303);
    }

    [Fact]
    public async Task Records_ThatRetentionHasRemoved_AreReported()
    {
        DeleteRecords(Cluster, "orders", 0, 1).ShouldBe(0);

        await Partition.ReplayAsync(0);

        await Partition.StopsAsync(SourceProblem.Expired, "skip to offset 1");
    }

    [DllImport(Library, EntryPoint = "rd_kafka_handle_mock_cluster")]
    private static extern nint GetCluster(nint client);

    [DllImport(Library, EntryPoint = "rd_kafka_mock_topic_create", BestFitMapping = false)]
    private static extern int CreateTopic(nint cluster, [MarshalAs(UnmanagedType.LPUTF8Str)] string topic, int partitions, int replicas);

    [DllImport(Library, EntryPoint = "rd_kafka_mock_topic_delete", BestFitMapping = false)]
    private static extern int DeleteTopic(nint cluster, [MarshalAs(UnmanagedType.LPUTF8Str)] string topic);

    [DllImport(Library, EntryPoint = "rd_kafka_mock_partition_delete_records", BestFitMapping = false)]
    private static extern int DeleteRecords(nint cluster, [MarshalAs(UnmanagedType.LPUTF8Str)] string topic, int partition, long before);

    /// <summary>Null is a tombstone.</summary>
    private async Task ProduceAsync(params long?[] amounts)
    {
        foreach (var amount in amounts)
            await producer.ProduceAsync(new TopicPartition("orders", 0), new() { Key = "ann", Value = amount is { } one ? BitConverter.GetBytes(one) : null });
    }
}
