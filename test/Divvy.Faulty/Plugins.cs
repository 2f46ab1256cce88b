using System.Buffers;
using System.Text.Json;
using Divvy.Node.Discovery;

namespace Divvy.Faulty;

/// <summary>The interfaces through which Divvy calls an application.</summary>
public sealed class Plugins(Fault fault, IConfiguration settings)
    : IShardHandler, IShardCallHandler<string, string>, IProjection<int>, IRecordSource<string>, INodeDiscovery, IShardCallSerializer
{
    public ValueTask AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken)
    {
        shard.OwnershipEnded.Register(() => throw fault.Create());
        return new(fault.PassAsync("activation", CancellationToken.None));
    }

    public async ValueTask<string> HandleAsync(Shard shard, string request, CancellationToken cancellationToken)
    {
        await fault.PassAsync(request, cancellationToken);
        return $"reply to {request}";
    }

    public Task ApplyAsync(IReadOnlyList<EntityChange<int>> changes, CancellationToken cancellationToken) =>
        fault.PassAsync("projection", cancellationToken);

    public async Task<IReadOnlyList<string>> ListPartitionsAsync(CancellationToken cancellationToken)
    {
        await fault.PassAsync("source listing", cancellationToken);
        return ["0"];
    }

    public async Task<PartitionInfo> DescribeAsync(string partition, CancellationToken cancellationToken)
    {
        await fault.PassAsync("source description", cancellationToken);
        return new(0, 0);
    }

    public Task ReadAsync(string partition, long offset, IRecordSink<string> sink, CancellationToken cancellationToken)
    {
        cancellationToken.Register(() => throw fault.Create());
        fault.Pass("source read");
        return Task.Delay(Timeout.Infinite, cancellationToken);
    }

    public async ValueTask<IReadOnlyList<string>> FindAsync(CancellationToken cancellationToken)
    {
        await fault.PassAsync("discovery", cancellationToken);
        return [settings["Divvy:Node:Address"]!];
    }

    public T Read<T>(ReadOnlySpan<byte> input)
    {
        var value = JsonSerializer.Deserialize<T>(input)!;
        if (value is "remote call" or "reply to remote call")
            fault.Pass($"reading {value}");
        return value;
    }

    public void Write<T>(IBufferWriter<byte> output, T value)
    {
        if (value is "remote call" or "reply to remote call")
            fault.Pass($"writing {value}");
        output.Write(JsonSerializer.SerializeToUtf8Bytes(value));
    }
}
