using Confluent.Kafka;

namespace KafkaTotals;

/// <summary>The mock cluster of librdkafka, on loopback. It keeps 5 MiB of each partition, in memory. It has no
/// compaction, and does not hide aborted transactions.</summary>
public sealed class MockCluster : IDisposable
{
    public MockCluster()
    {
        Owner = new AdminClientBuilder([new("test.mock.num.brokers", "3")]).Build();
        // It creates a topic when it is asked for one.
        var metadata = Owner.GetMetadata("orders", TimeSpan.FromSeconds(30));
        Brokers = string.Join(',', metadata.Brokers.Select(broker => $"{broker.Host}:{broker.Port}"));
    }

    /// <summary>The client in which the cluster runs.</summary>
    public IAdminClient Owner { get; }

    public string Brokers { get; }

    public void Dispose() => Owner.Dispose();
}
