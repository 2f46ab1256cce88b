using System.Net.WebSockets;
using System.Text;
using Divvy.Gateway.Tests.Cluster;

namespace Divvy.Gateway.Tests;

/// <summary>Answers that do not come at once, whether or not reads are answered from memory.</summary>
[Trait("Category", "Slow")]
public sealed class StreamingTests
{
    [Theory]
    [InlineData("large", CacheMode.Off)]
    [InlineData("large", CacheMode.On)]
    [InlineData("chunks", CacheMode.Off)]
    [InlineData("chunks", CacheMode.On)]
    public async Task Answer_OfAnyLength_ComesWhole(string place, CacheMode cache)
    {
        await using var cluster = await ValueCluster.StartAsync(configure: options => options.Cache = cache);
        cluster.Http.Timeout = TimeSpan.FromSeconds(30);
        foreach (var length in new[] { 0, 1, 16_000, 16_384, 100_000, (1 << 20) - 1, 5_000_000 })
        {
            var reads = Enumerable.Range(0, 4).Select(_ => cluster.Http.GetByteArrayAsync($"/{place}/k/{length}"));
            foreach (var read in await Task.WhenAll(reads))
                read.AsSpan().SequenceEqual(ValueCluster.Pattern(length)).ShouldBeTrue($"{length} bytes");
        }
    }

    [Fact]
    public async Task Answer_BehindAMiddlewareThatReplacesTheBody_ComesWhole()
    {
        await using var cluster = await ValueCluster.StartAsync(configure: options => options.Cache = CacheMode.Off);

        (await cluster.Http.GetByteArrayAsync("/large/k/100?buffered")).ShouldBe(ValueCluster.Pattern(100));
        (await cluster.Http.GetByteArrayAsync("/chunks/k/100?buffered")).ShouldBe(ValueCluster.Pattern(100));
    }

    [Theory]
    [InlineData("GET")]
    [InlineData("PUT")]
    public async Task Request_ThatTheHostsTimeoutEnds_Gets504(string method)
    {
        await using var cluster = await ValueCluster.StartAsync(configure: options => options.Cache = CacheMode.Off);
        cluster.Before = _ => cluster.Events.Task;
        using var request = new HttpRequestMessage(new(method), "/values/k?hurried");

        using var response = await cluster.Http.SendAsync(request);

        cluster.Events.SetResult("");
        ((int)response.StatusCode).ShouldBe(504);
    }

    [Fact]
    public async Task Events_AsTheyAreSent_ReachTheCaller()
    {
        await using var cluster = await ValueCluster.StartAsync(configure: options => options.Cache = CacheMode.Off);
        await using var stream = await cluster.Http.GetStreamAsync("/events/k");
        var buffer = new byte[4];
        await stream.ReadExactlyAsync(buffer).AsTask().WaitAsync(TimeSpan.FromSeconds(30));
        Encoding.ASCII.GetString(buffer).ShouldBe("one;");
        cluster.Events.SetResult("two.");
        await stream.ReadExactlyAsync(buffer);
        Encoding.ASCII.GetString(buffer).ShouldBe("two.");
    }

    /// <summary>The server's own shutdown timeout of 30 s would end them too late.</summary>
    [Theory]
    [InlineData(CacheMode.Off)]
    [InlineData(CacheMode.On)]
    public async Task Streams_GatewayStops_DoNotHoldTheStop(CacheMode cache)
    {
        await using var cluster = await ValueCluster.StartAsync(configure: options => options.Cache = cache);
        cluster.Before = context => Task.FromResult(context.Response.ContentType = "text/event-stream");
        await using var events = await cluster.Http.GetStreamAsync("/events/k");
        cluster.Before = _ => Task.CompletedTask;
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(new UriBuilder(cluster.Http.BaseAddress!) { Scheme = "ws", Path = "/socket/k" }.Uri, default);

        await cluster.StopGatewayAsync().WaitAsync(TimeSpan.FromSeconds(20));

        await Should.ThrowAsync<IOException>(events.CopyToAsync(Stream.Null));
        cluster.Events.SetResult("");
    }

    [Fact]
    public async Task WebSocket_PassesThrough()
    {
        await using var cluster = await ValueCluster.StartAsync(configure: options => options.Cache = CacheMode.On);
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(new UriBuilder(cluster.Http.BaseAddress!) { Scheme = "ws", Path = "/socket/k" }.Uri, default);
        await socket.SendAsync("hello"u8.ToArray(), WebSocketMessageType.Text, true, default);
        var buffer = new byte[100];
        var received = await socket.ReceiveAsync(buffer, default);
        Encoding.ASCII.GetString(buffer, 0, received.Count).ShouldBe("hello");
    }
}
