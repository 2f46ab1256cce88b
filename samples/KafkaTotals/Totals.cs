using Confluent.Kafka;

namespace KafkaTotals;

/// <summary>The sum of a customer's orders. Each change is published to the topic <c>totals</c>.</summary>
public sealed class Totals : Entity<Total>
{
    public void Add(long amount) => Change(State.Sum + amount);

    /// <summary>A tombstone, which is a record without a value.</summary>
    public void Reset() => Change(0);

    [ReadOnly]
    public Total Read() => State;

    private void Change(long sum)
    {
        State = new(sum, State.Version + 1);
        Run<TotalsTopic>().Publish(Key, State);
    }
}

public readonly record struct Total(long Sum, long Version);

/// <summary>An ordered effect, so a customer's totals are published one after the other. After a crash one can appear
/// again, even behind newer ones. Readers keep the one with the highest <c>version</c> header.</summary>
public sealed class TotalsTopic(IProducer<string?, byte[]?> producer) : Effect
{
    [RetryPolicy(For = "7d")]
    public Task Publish(string customer, Total total, CancellationToken cancellationToken) => producer.ProduceAsync(
        "totals",
        new()
        {
            Key = customer,
            Value = Serializers.Int64.Serialize(total.Sum, default),
            Headers = [new Header("version", Serializers.Int64.Serialize(total.Version, default))],
        },
        cancellationToken);
}
