using System.Net.WebSockets;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR.Client;

namespace Divvy.Client.Tests.Endpoints;

/// <summary>Idle streams of real clients, whose handlers know nothing about moves (R29). The grace period is an hour,
/// so it ends none of them.</summary>
public sealed class StreamTests : IAsyncLifetime
{
    private ScoreCluster cluster = null!;
    private WebApplication owner = null!;
    private WebApplication other = null!;
    private string key = null!;

    public async Task InitializeAsync()
    {
        cluster = await ScoreCluster.StartAsync(instances: 0);
        owner = await cluster.AddInstanceAsync("owner", options => options.MoveGracePeriod = TimeSpan.FromHours(1));
        other = await cluster.AddInstanceAsync("other");
        await cluster.SettledAsync([owner, other]);
        key = owner.FindOwnedKey();
    }

    public async Task DisposeAsync() => await cluster.DisposeAsync();

    [Theory]
    [InlineData(HttpTransportType.WebSockets, false)]
    [InlineData(HttpTransportType.WebSockets, true)]
    [InlineData(HttpTransportType.ServerSentEvents, false)]
    [InlineData(HttpTransportType.ServerSentEvents, true)]
    [InlineData(HttpTransportType.LongPolling, false)]
    [InlineData(HttpTransportType.LongPolling, true)]
    public async Task SignalR_ShardMoves_ReconnectsToTheNextOwner(HttpTransportType transport, bool isForwarded)
    {
        await using var hub = new HubConnectionBuilder()
            .WithUrl($"{Address(isForwarded)}/rooms/{key}", transport).WithAutomaticReconnect().Build();
        var reconnected = new TaskCompletionSource();
        hub.Reconnected += _ => Task.FromResult(reconnected.TrySetResult());
        await hub.StartAsync();
        (await hub.InvokeAsync<string>("Where")).ShouldBe("owner");

        await DrainAsync();

        await Eventually.Within(reconnected.Task, "a new connection");
        (await hub.InvokeAsync<string>("Where")).ShouldBe("other");
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public async Task WebSocket_ShardMoves_IsClosedAsServiceRestart(bool isForwarded, bool isReading)
    {
        using var socket = await ConnectAsync(isForwarded);

        var draining = DrainAsync();
        if (!isReading)
        {
            await draining;
            return;
        }
        var received = await Eventually.Within(socket.ReceiveAsync(new ArraySegment<byte>(new byte[8]), default), "a close");

        received.CloseStatus.ShouldBe((WebSocketCloseStatus)1012);
        await draining;
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public async Task Events_ShardMoves_End(bool isForwarded, bool obeys)
    {
        using var client = new HttpClient();
        using var events = await OpenEventsAsync(client, isForwarded, obeys);

        await DrainAsync();

        var failure = await Record.ExceptionAsync(() => Eventually.Within(events.ReadToEndAsync(), "an end"));
        (obeys ? failure is null : failure is IOException).ShouldBeTrue($"{failure}");
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 1)]
    [InlineData(false, -1)]
    [InlineData(true, -1)]
    public async Task GrpcServerStream_ShardMoves_EndsAsUnavailable(bool isForwarded, int points)
    {
        using var channel = GrpcChannel.ForAddress(Address(isForwarded));
        using var call = new Scoring.ScoringClient(channel).Watch(new Points { Points_ = points }, Player());
        (await call.ResponseStream.MoveNext()).ShouldBeTrue();

        await DrainAsync();

        (await StatusOfAsync(call.ResponseStream)).ShouldBe(StatusCode.Unavailable);
    }

    /// <summary>The handler ignores its token, so it outlives its stream.</summary>
    [Fact]
    public async Task GrpcServerStream_CancelledBeforeTheMove_LetsTheShardGo()
    {
        using var channel = GrpcChannel.ForAddress(Address(isForwarded: false));
        var client = new Scoring.ScoringClient(channel);
        using (var call = client.Watch(new Points { Points_ = -1 }, Player()))
            (await call.ResponseStream.MoveNext()).ShouldBeTrue();
        // This call follows the stream's reset on the same connection.
        (await client.AddAsync(new Points(), Player())).Instance.ShouldBe("owner");

        await DrainAsync();

        (await client.AddAsync(new Points(), Player())).Instance.ShouldBe("other");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task GrpcDuplexStream_ShardMoves_EndsAsUnavailable(bool isForwarded)
    {
        using var channel = GrpcChannel.ForAddress(Address(isForwarded));
        using var call = new Scoring.ScoringClient(channel).Chat(Player());
        await call.RequestStream.WriteAsync(new Points());
        (await call.ResponseStream.MoveNext()).ShouldBeTrue();

        await DrainAsync();

        (await StatusOfAsync(call.ResponseStream)).ShouldBe(StatusCode.Unavailable);
    }

    /// <summary>The server's own shutdown timeout is as long as the test's patience, and would end them too late.</summary>
    [Fact]
    public async Task ForwardedStreams_InstanceStops_DoNotHoldTheStop()
    {
        using var client = new HttpClient();
        using var events = await OpenEventsAsync(client, isForwarded: true, obeys: true);
        using var socket = await ConnectAsync(isForwarded: true);
        using var channel = GrpcChannel.ForAddress(Address(isForwarded: true));
        using var call = new Scoring.ScoringClient(channel).Watch(new Points { Points_ = 1 }, Player());
        (await call.ResponseStream.MoveNext()).ShouldBeTrue();

        // Less than the 30 seconds after which the host stops waiting for requests.
        await other.StopAsync().WaitAsync(TimeSpan.FromSeconds(24));

        (await StatusOfAsync(call.ResponseStream)).ShouldBe(StatusCode.Unavailable);
    }

    private static async Task<StatusCode> StatusOfAsync(IAsyncStreamReader<Total> stream) =>
        (await Should.ThrowAsync<RpcException>(
            Eventually.Within(stream.ReadAllAsync().CountAsync().AsTask(), "an end"))).StatusCode;

    private string Address(bool isForwarded) => (isForwarded ? other : owner).Urls.First();

    private Metadata Player() => new() { { "x-player", key } };

    private async Task DrainAsync() =>
        (await Eventually.Within(owner.GetHost().DrainAsync(), "a drain")).ShouldBeTrue();

    private async Task<ClientWebSocket> ConnectAsync(bool isForwarded)
    {
        var socket = new ClientWebSocket();
        await socket.ConnectAsync(new Uri($"ws{Address(isForwarded)["http".Length..]}/files/{key}/echo"), default);
        return socket;
    }

    private async Task<StreamReader> OpenEventsAsync(HttpClient client, bool isForwarded, bool obeys)
    {
        var events = new StreamReader(await client.GetStreamAsync($"{Address(isForwarded)}/players/{key}/feed?obeys={obeys}"));
        (await events.ReadLineAsync()).ShouldBe("data: hello");
        return events;
    }
}
