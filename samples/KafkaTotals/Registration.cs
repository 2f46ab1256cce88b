using Confluent.Kafka;

namespace KafkaTotals;

public static class Registration
{
    /// <summary>Reads the topic <c>orders</c> into <see cref="Totals"/>.</summary>
    public static IServiceCollection AddKafkaTotals(this IServiceCollection services, string brokers)
    {
        // By default a retry can repeat or reorder records, and keys go to other partitions than with Java's client.
        var producer = new ProducerConfig
        {
            BootstrapServers = brokers,
            EnableIdempotence = true,
            Partitioner = Partitioner.Murmur2Random,
        };
        // With ACLs, name a group that the user may describe.
        var consumer = new ConsumerConfig { BootstrapServers = brokers, GroupId = "totals" };
        return services
            .AddSingleton(_ => new ProducerBuilder<string?, byte[]?>(producer).Build())
            .AddSingleton(_ => new KafkaSource(consumer, "orders", isCompacted: false))
            .AddEffect<TotalsTopic>(effect => effect.IsOrdered = true)
            .AddSourceToEntities<Totals, Message<string?, byte[]?>>(
                "orders",
                provider => provider.GetRequiredService<KafkaSource>(),
                keyOf: record => record.Key ?? throw new FormatException("The record has no key."),
                deliver: (totals, record) =>
                {
                    if (record.Value is null)
                        totals.Reset();
                    else
                        totals.Add(Deserializers.Int64.Deserialize(record.Value, isNull: false, default));
                });
    }
}
