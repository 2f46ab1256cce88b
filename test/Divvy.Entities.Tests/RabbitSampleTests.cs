using System.Buffers;
using System.Net;
using Divvy.Entities.Tests.Fixtures;
using Divvy.TestKit;
using Microsoft.Extensions.DependencyInjection;
using RabbitMQ.Stream.Client;
using RabbitTotals;

namespace Divvy.Entities.Tests;

/// <summary>The adapter of samples/RabbitTotals, against the real broker.</summary>
[Trait("Category", "Slow")]
public sealed class RabbitSampleTests
{
    [InstalledFact("rabbitmq-server")]
    public async Task Messages_AreCountedOnceThroughACrash_AndARecreatedStreamIsReported()
    {
        using var directory = new TempDirectory();
        var port = FreePort.ProbeSeries();
        await using var broker = ChildProcess.Start(Path.Combine(Checkout.Root, "eng/rabbitmq.sh"), [directory.Path, $"{port}"]);
        await broker.WaitForLineAsync(line => line.Contains("completed with", StringComparison.Ordinal), "that it has started", 3 * Eventually.Patience);
        await using var source = new RabbitSource(new() { Endpoints = [new IPEndPoint(IPAddress.Loopback, port)] }, "orders");
        var system = await source.ConnectAsync();
        await system.PublishAsync("orders", [("ann", 1), ("ann", 2)]);
        await using var world = await World.StartAsync(more: services => services.AddSourceToEntities<Totals, Message>(
            "orders", _ => source, message => message.Properties.Subject, (totals, message) => totals.Add(message.Amount()),
            options => options.CheckInterval = TimeSpan.FromMilliseconds(500)));
        await HasAsync(3);
        var name = await (await source.ListPartitionsAsync(default)).ToAsyncEnumerable()
            .FirstAsync(async (one, token) => (await source.DescribeAsync(one, token)).End > 0);

        // It takes an offset of the stream.
        await system.StoreOffset("another consumer", name, 0);
        await Eventually.Until(async () => await system.TryQueryOffset("another consumer", name) is not null, "the stored offset");
        await system.PublishAsync("orders", [("ann", 4)]);
        await world.Cluster.OwnerOf($"orders/{name}").CrashAsync();
        var partition = world.ClientFor("ann").GetPartition("orders", name);
        await partition.ReachesAsync(4);
        await HasAsync(7);

        await system.DeleteSuperStream("orders");
        await system.PublishAsync("orders", [.. Enumerable.Repeat(("ann", 100L), 5)]);
        await partition.StopsAsync(SourceProblem.Replaced, "at offset 3");
        await HasAsync(7);
        await partition.ReplayAsync();
        await HasAsync(507);

        // The second of three messages in one chunk cannot be parsed.
        StreamCompressionCodecs.RegisterCodec<SpoilingCodec>(CompressionType.Snappy);
        var batcher = await system.CreateRawProducer(new(name));
        var order = new Message(BitConverter.GetBytes(10L)) { Properties = new() { Subject = "ann" } };
        await batcher.Send(1, [order, order, order], CompressionType.Snappy);
        await partition.StopsAsync(SourceProblem.Unavailable, "message at offset 6");
        await batcher.Close();
        await HasAsync(517);
        await partition.SkipToAsync(7);
        await HasAsync(527);

        // The client would log a chunk that it cannot decompress, and continue with the next.
        StreamCompressionCodecs.RegisterCodec<BrokenCodec>(CompressionType.Lz4);
        var producer = await system.CreateRawProducer(new(name));
        await producer.Send(1, [new Message([1])], CompressionType.Lz4);
        await Eventually.Until(() => producer.ConfirmFrames > 0, "the confirmation");
        await producer.Close();
        await system.PublishAsync("orders", [("ann", 1000)]);
        await partition.StopsAsync(SourceProblem.Unavailable, "Error while parsing chunk");
        await HasAsync(527);

        Task HasAsync(long sum) => Eventually.HoldsAsync(async () => (await world.ClientFor("ann").Get<Totals>("ann").ReadAsync()).ShouldBe(sum));
    }

    /// <summary>It does not compress, and gives the second message an annotation with an AMQP array, as dead-lettering does.</summary>
    private sealed class SpoilingCodec : ICompressionCodec
    {
        private readonly List<byte> bytes = [];

        public int CompressedSize => bytes.Count;

        public int UnCompressedSize => bytes.Count;

        public int MessagesCount { get; private set; }

        public CompressionType CompressionType => CompressionType.Snappy;

        public int Write(Span<byte> span)
        {
            bytes.CopyTo(span);
            return bytes.Count;
        }

        public void Compress(List<Message> messages)
        {
            foreach (var message in messages)
            {
                var encoded = new byte[message.Size];
                message.Write(encoded);
                if (++MessagesCount == 2)
                    encoded = [0x00, 0x53, 0x72, 0xc1, 8, 2, 0xa3, 1, (byte)'x', 0xe0, 2, 0, 0x40, .. encoded];
                bytes.AddRange([0, 0, 0, (byte)encoded.Length, .. encoded]);
            }
        }

        public ReadOnlySequence<byte> UnCompress(ReadOnlySequence<byte> source, uint dataLen, uint unCompressedDataSize) => source;
    }

    /// <summary>It writes bytes that it cannot read.</summary>
    private sealed class BrokenCodec : ICompressionCodec
    {
        public int CompressedSize => 1;

        public int UnCompressedSize => 1;

        public int MessagesCount => 1;

        public CompressionType CompressionType => CompressionType.Lz4;

        public int Write(Span<byte> span) => 1;

        public void Compress(List<Message> messages)
        {
        }

        public ReadOnlySequence<byte> UnCompress(ReadOnlySequence<byte> source, uint dataLen, uint unCompressedDataSize) => throw new InvalidDataException();
    }
}
