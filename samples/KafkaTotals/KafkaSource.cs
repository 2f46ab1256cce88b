using System.Globalization;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace KafkaTotals;

/// <summary>A Kafka topic as a source. It has run against librdkafka's mock cluster, but not against Apache Kafka.
/// </summary>
/// <remarks>Divvy assigns the partitions, so no consumer group is joined, and nothing is committed to Kafka. Each
/// partition has its own consumer and thread, so that one can wait for room without pausing. That suits up to a few
/// dozen partitions in a process.</remarks>
/// <param name="client">The brokers, the credentials and the <c>group.id</c>, which is <c>divvy</c> by default. The
/// client looks up that group's coordinator, so ACLs must allow Describe on the group, besides Read on the topic.
/// </param>
/// <param name="topic">The topic.</param>
/// <param name="isCompacted">Whether the topic's <c>cleanup.policy</c> includes <c>compact</c>.</param>
public sealed class KafkaSource(ClientConfig client, string topic, bool isCompacted)
    : IRecordSource<Message<string?, byte[]?>>, IDisposable
{
    private const int EpochShift = 48;
    private const string GroupKey = "group.id";

    private readonly IAdminClient admin = new AdminClientBuilder(client.Where(one => one.Key != GroupKey)).Build();

    public async Task<IReadOnlyList<string>> ListPartitionsAsync(CancellationToken cancellationToken)
    {
        var description = await DescribeTopicAsync();
        return [.. description.Partitions.Select(one => one.Partition.ToString(CultureInfo.InvariantCulture))];
    }

    /// <summary>The topic's ID reveals that it was recreated, which a consumer may not notice.</summary>
    public async Task<PartitionInfo> DescribeAsync(string partition, CancellationToken cancellationToken)
    {
        var first = FindOffsetAsync(partition, OffsetSpec.Earliest());
        var end = FindOffsetAsync(partition, OffsetSpec.Latest());
        var description = DescribeTopicAsync();
        await Task.WhenAll(first, end, description);
        return new(await first, await end) { Identity = $"{(await description).TopicId}", IsCompacted = isCompacted };
    }

    /// <summary>The client has no asynchronous way to consume.</summary>
    public Task ReadAsync(
        string partition, long offset, IRecordSink<Message<string?, byte[]?>> sink, CancellationToken cancellationToken)
        => Task.Factory.StartNew(
            () => Read(new(Locate(partition), offset), sink, cancellationToken),
            cancellationToken,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);

    public void Dispose() => admin.Dispose();

    private void Read(
        TopicPartitionOffset from, IRecordSink<Message<string?, byte[]?>> sink, CancellationToken cancellationToken)
    {
        var config = new ConsumerConfig(client.ToDictionary())
        {
            // The client needs a name, although it joins no group.
            GroupId = client.Get(GroupKey) ?? "divvy",
            EnableAutoCommit = false,
            EnableAutoOffsetStore = false,
            // The default would jump to the newest record after a truncation, or when retention has passed the offset.
            AutoOffsetReset = AutoOffsetReset.Error,
            IsolationLevel = IsolationLevel.ReadCommitted,
            EnablePartitionEof = true,
            // The defaults are 64 MiB, and a second of delay whenever that is full.
            QueuedMaxMessagesKbytes = 4096,
            FetchQueueBackoffMs = 10,
        };
        using var consumer = new ConsumerBuilder<string?, byte[]?>(config).Build();
        consumer.Assign(from);
        while (true)
        {
            var result = consumer.Consume(cancellationToken);
            // The marker of a transaction takes an offset, but is no record.
            if (result.IsPartitionEOF)
            {
                sink.Advance(result.Offset);
                continue;
            }

            // A record that takes the offset of a lost one has another leader epoch.
            var stamp = ((long)result.LeaderEpoch.GetValueOrDefault() << EpochShift)
                ^ result.Message.Timestamp.UnixTimestampMs;
            sink.WriteAsync(result.Offset, stamp, result.Message).AsTask().GetAwaiter().GetResult();
        }
    }

    private TopicPartition Locate(string partition) => new(topic, int.Parse(partition, CultureInfo.InvariantCulture));

    private async Task<TopicDescription> DescribeTopicAsync()
    {
        var result = await admin.DescribeTopicsAsync(TopicCollection.OfTopicNames([topic]));
        return result.TopicDescriptions[0];
    }

    private async Task<long> FindOffsetAsync(string partition, OffsetSpec which)
    {
        var result = await admin.ListOffsetsAsync(
            [new() { TopicPartition = Locate(partition), OffsetSpec = which }],
            new() { IsolationLevel = IsolationLevel.ReadCommitted });
        return result.ResultInfos[0].TopicPartitionOffsetError.Offset;
    }
}
