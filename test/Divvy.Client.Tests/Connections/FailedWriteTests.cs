using Divvy.Client.Connections;
using Divvy.Client.Framing;
using Divvy.Client.Tunnels.Sending;
using Divvy.TestKit;

namespace Divvy.Client.Tests.Connections;

/// <summary>A write can run out of memory while its stream stays intact, so that no read fails.</summary>
public sealed class FailedWriteTests
{
    [Fact]
    public async Task Sender_WhoseWriteRunsOutOfMemory_Closes()
    {
        await using var stream = new ExhaustedStream();
        var connection = new Tunnel(stream, TimeProvider.System);

        await Eventually.Within(connection.ProbeAsync(), "the end of the connection");

        connection.IsOpen.ShouldBeFalse();
    }

    [Fact]
    public async Task Receiver_WhoseWriteRunsOutOfMemory_CancelsItsRequests()
    {
        await using var stream = new ExhaustedStream();
        var connection = new Receiver(stream);
        var serving = connection.RunAsync();

        connection.Writer.Write(FrameKind.Pong, 0, default, default);

        await Eventually.Within(serving, "the end of the connection");
        connection.HasCancelledAll.ShouldBeTrue();
    }

    private sealed class ExhaustedStream : MemoryStream
    {
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            throw new InsufficientMemoryException();

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            new(new TaskCompletionSource<int>().Task);
    }

    private sealed class Receiver(Stream stream) : InboundConnection(stream, 0, TimeProvider.System)
    {
        public bool HasCancelledAll { get; private set; }

        protected override TimeSpan GoodbyeGrace => TimeSpan.Zero;

        protected override bool IsAwaited => false;

        public Task RunAsync() => ServeAsync(default);

        protected override bool OnFrame(FrameKind kind, uint number, ReadOnlySpan<byte> body) => true;

        protected override void Cancel(uint number) => throw new NotSupportedException();

        protected override void CancelAll() => HasCancelledAll = true;
    }
}
