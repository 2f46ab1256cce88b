using System.Buffers.Binary;
using System.Net;
using Divvy.Client.Routing;
using Divvy.Client.Servers;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Google.Protobuf;

namespace Divvy.Benchmarks.Routing;

/// <summary>Connects many routers to a server at once, for bench/coordination. One is real. The others read
/// their streams and discard them, because one machine cannot hold all their tables.</summary>
internal static class RouterCrowd
{
    private const int FrameHeadBytes = 5;

    /// <summary>Prints a line when all have a table, and runs until one of the streams ends.</summary>
    public static async Task RunAsync(Uri server, string space, int count)
    {
        await using var channels = ServerChannels.Connect([server]);
        await using var router = new ShardRouter(new() { Namespace = space, Servers = [server] }, channels);
        router.Start();
        var table = await router.WaitForTableAsync();
        using var http = new HttpClient(
            new SocketsHttpHandler { EnableMultipleHttp2Connections = true, InitialHttp2StreamWindowSize = 1 << 20 })
        {
            BaseAddress = server,
            Timeout = Timeout.InfiniteTimeSpan,
        };
        var streams = await Task.WhenAll(Enumerable.Range(1, count - 1).Select(_ => ReadTableAsync(http, space)));
        Console.WriteLine($"{count} routers have {table.Count} routes");
        await Task.WhenAny([Task.Delay(Timeout.Infinite), .. streams.Select(stream => stream.CopyToAsync(Stream.Null))]);
    }

    private static async Task<Stream> ReadTableAsync(HttpClient http, string space)
    {
        byte[] frame = [0, 0, 0, 0, 0, .. new WatchRoutingRequest { Namespace = space, UsesCredentials = true }.ToByteArray()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), frame.Length - FrameHeadBytes);
        var request = new HttpRequestMessage(HttpMethod.Post, ShardingMethods.WatchRouting.Path)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(frame) { Headers = { ContentType = new("application/grpc") } },
        };
        var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        var (stream, buffer) = (await response.Content.ReadAsStreamAsync(), new byte[64 * 1024]);
        await stream.ReadExactlyAsync(buffer.AsMemory(0, FrameHeadBytes));
        for (var left = BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(1)); left > 0; left -= buffer.Length)
            await stream.ReadExactlyAsync(buffer.AsMemory(0, Math.Min(left, buffer.Length)));
        return stream;
    }
}
