using System.Buffers;
using System.Buffers.Binary;
using Divvy.Client.Framing;
using Divvy.Client.Tunnels;
using Divvy.Client.Tunnels.Sending;
using Divvy.TestKit;

namespace Divvy.Client.Tests.Tunnels;

[Trait("Category", "Slow")]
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

    [Fact]
    public async Task Response_InAnyFramesAndReads_IsReadWhole()
    {
        for (var seed = 0; seed < 500; seed++)
        {
            var random = new Random(seed);
            var body = new string(random.GetItems<char>("ab\0\u00ff", random.Next(1, 2_000)));

            var received = await ReceiveAsync(SplitFrames(body, random), random);

            received.ShouldBe($"200 text/plain {body}", $"seed {seed}");
        }
    }

    [Fact]
    public async Task Response_FramesDroppedRepeatedOrOfAnotherKind_IsReadOrFailsLikeHttp()
    {
        var failures = 0;
        for (var seed = 0; seed < 3_000; seed++)
        {
            var random = new Random(seed);
            var bytes = SplitFrames("body", random, frames =>
            {
                var chosen = random.Next(frames.Count);
                var kind = random.GetItems(Enum.GetValues<FrameKind>(), 1)[0];
                switch (random.Next(3))
                {
                    case 0: frames.RemoveAt(chosen); break;
                    case 1: frames.Insert(random.Next(frames.Count), frames[chosen]); break;
                    default: frames[chosen] = (kind, frames[chosen].Payload); break;
                }
            });

            var failure = await Record.ExceptionAsync(() => ReceiveAsync(bytes, random));

            (failure is null or HttpRequestException).ShouldBeTrue($"seed {seed}: {failure}");
            failures += failure is null ? 0 : 1;
        }

        failures.ShouldBeInRange(1_000, 2_999);
    }

    /// <summary>The response of <see cref="Frames"/> with another body, cut into frames at random places.</summary>
    private static byte[] SplitFrames(string body, Random random, Action<List<(FrameKind Kind, byte[] Payload)>>? damage = null)
    {
        var head = Frames()[Frame.HeadBytes..^(Frame.HeadBytes + "body".Length)];
        byte[] message = [.. head, .. System.Text.Encoding.Latin1.GetBytes(body)];
        List<(FrameKind Kind, byte[] Payload)> frames = [];
        for (var start = 0; start < message.Length; start += frames[^1].Payload.Length)
            frames.Add((FrameKind.Response, message[start..Math.Min(message.Length, start + random.Next(1, 40))]));
        frames.Add((FrameKind.End, []));
        damage?.Invoke(frames);

        var bytes = new ArrayBufferWriter<byte>();
        foreach (var (kind, payload) in frames)
        {
            Frame.WriteHead(bytes.GetSpan(Frame.HeadBytes), kind, 1, payload.Length);
            bytes.Advance(Frame.HeadBytes);
            bytes.Write(payload);
        }
        return bytes.WrittenSpan.ToArray();
    }

    private static async Task<string> ReceiveAsync(byte[] bytes, Random? reads = null)
    {
        var tunnel = new Tunnel(new Recording(bytes, reads), new ManualTimeProvider());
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

    /// <summary>Returns its bytes, in pieces of random size if it has a source of them. Ignores what is written.</summary>
    private sealed class Recording(byte[] bytes, Random? reads) : MemoryStream(bytes)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            base.ReadAsync(buffer[..Math.Min(buffer.Length, reads?.Next(1, 100) ?? int.MaxValue)], cancellationToken);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) => default;
    }
}
