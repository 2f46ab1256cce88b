using System.Buffers;
using System.Buffers.Binary;
using Divvy.Client.Framing;
using Divvy.Client.Tunnels;
using Divvy.Client.Tunnels.Sending;
using Divvy.TestKit;

namespace Divvy.Client.Tests.Tunnels;

public sealed class TunnelResponseFuzzTests
{
    [Fact]
    public async Task Response_Whole_IsRead() => (await ReceiveAsync(Frames())).ShouldBe("200 text/plain body");

    [Fact]
    public async Task Response_Damaged_IsReadOrFailsLikeHttp()
    {
        var failures = 0;
        for (var seed = 0; seed < 3_000; seed++)
        {
            var (bytes, dice) = (Frames(), new Random(seed));
            for (var flips = dice.Next(1, 4); flips > 0; flips--)
                bytes[dice.Next(bytes.Length)] = (byte)dice.Next(256);
            var failure = await Record.ExceptionAsync(() => ReceiveAsync(seed % 4 == 0 ? bytes[..dice.Next(bytes.Length)] : bytes));
            (failure is null or HttpRequestException).ShouldBeTrue($"seed {seed}: {failure}");
            failures += failure is null ? 0 : 1;
        }

        failures.ShouldBeInRange(1_000, 2_999);
    }

    private static async Task<string> ReceiveAsync(byte[] bytes)
    {
        var tunnel = new Tunnel(new Recording(bytes), new ManualTimeProvider());
        var sent = tunnel.TrySend(default, default)!;
        await tunnel.RunAsync().Within("the end of the tunnel");
        using var response = (await sent.WaitAsync(default).Within("the response")).ToMessage(sent);
        var body = await response.Content.ReadAsByteArrayAsync().Within("the body");
        return $"{(int)response.StatusCode} {response.Content.Headers.ContentType} {System.Text.Encoding.Latin1.GetString(body)}";
    }

    private static byte[] Frames()
    {
        var message = new ArrayBufferWriter<byte>();
        message.Write(new byte[Frame.HeadBytes + sizeof(int)]);
        message.WriteText("200");
        message.WriteText("");
        message.WriteHeader("Content-Type", "text/plain");
        message.WriteHeader("Divvy-Shard", "s1");
        message.EndHeaders();
        byte[] frames = [.. message.WrittenSpan, .. "body"u8, .. new byte[Frame.HeadBytes]];
        BinaryPrimitives.WriteInt32LittleEndian(frames.AsSpan(Frame.HeadBytes), message.WrittenCount - Frame.HeadBytes - sizeof(int));
        Frame.WriteHead(frames, FrameKind.Response, 1, frames.Length - (2 * Frame.HeadBytes));
        Frame.WriteHead(frames.AsSpan(frames.Length - Frame.HeadBytes), FrameKind.End, 1, 0);
        return frames;
    }

    /// <summary>Returns its bytes, and ignores what is written.</summary>
    private sealed class Recording(byte[] bytes) : MemoryStream(bytes)
    {
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) => default;
    }
}
