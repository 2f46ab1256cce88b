using RabbitMQ.Stream.Client;

namespace RabbitTotals;

/// <summary>A RabbitMQ super stream as a source. Each of its streams is a partition.</summary>
/// <remarks>A stream has no identifier, and its offsets start again when it is recreated. The time at which the broker
/// has stored a record is therefore its stamp. The broker does not wait for its disk, so a crash can also take the
/// newest records away.</remarks>
public sealed class RabbitSource(StreamSystemConfig config, string superStream)
    : IRecordSource<Message>, IAsyncDisposable
{
    private readonly Lock gate = new();
    private Task<StreamSystem>? connecting;

    /// <summary>A system that has connected once reconnects by itself.</summary>
    public Task<StreamSystem> ConnectAsync()
    {
        lock (gate)
        {
            if (connecting is null or { IsFaulted: true })
                connecting = StreamSystem.Create(config);
            return connecting;
        }
    }

    public async Task<IReadOnlyList<string>> ListPartitionsAsync(CancellationToken cancellationToken)
    {
        var system = await ConnectAsync();
        return await system.QueryPartition(superStream);
    }

    public async Task<PartitionInfo> DescribeAsync(string partition, CancellationToken cancellationToken)
    {
        var system = await ConnectAsync();
        var stats = await system.StreamStats(partition);
        try
        {
            // The broker tells only where its newest chunk of records begins.
            return new((long)stats.FirstOffset(), (long)stats.CommittedChunkId() + 1);
        }
        catch (OffsetNotFoundException)
        {
            return new(First: 0, End: 0);
        }
    }

    public async Task ReadAsync(
        string partition, long offset, IRecordSink<Message> sink, CancellationToken cancellationToken)
    {
        var system = await ConnectAsync();
        var start = offset;
        while (true)
            start = await new Subscription(start, offset, sink).RunAsync(system, partition, cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        if (connecting is { IsCompletedSuccessfully: true })
            await (await connecting).DisposeAsync();
    }
}
