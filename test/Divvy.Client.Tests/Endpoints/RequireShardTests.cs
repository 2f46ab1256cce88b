using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using Divvy.Client.Http;
using Divvy.Client.Routing;
using Divvy.Client.Servers;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;

namespace Divvy.Client.Tests.Endpoints;

/// <summary>Endpoints that require shards, called at an instance that does not own them by clients that know nothing of
/// shards.</summary>
public sealed class RequireShardTests : IAsyncLifetime
{
    private ScoreCluster? cluster;
    private HttpClient? client;

    private WebApplication Owner => cluster!.Instances[0];

    private WebApplication Other => cluster!.Instances[1];

    private string Key => Owner.FindOwnedKey();

    public async Task InitializeAsync()
    {
        cluster = await ScoreCluster.StartAsync(instances: 2);
        client = new HttpClient(new SocketsHttpHandler { RequestHeaderEncodingSelector = (_, _) => Encoding.UTF8 })
        {
            BaseAddress = new Uri(Other.Urls.First()),
        };
    }

    public async Task DisposeAsync()
    {
        client!.Dispose();
        await cluster!.DisposeAsync();
    }

    [Theory]
    [InlineData("/players/{0}/score")]
    [InlineData("/api/players/{0}/score")]
    public async Task MinimalApiAndController_AnyInstance_RunAtTheOwner(string path)
    {
        var relative = string.Format(null, path, Key);
        foreach (var (instance, expected) in new[] { (Owner, "1"), (Other, "2"), (Owner, "3") })
        {
            var response = await client!.PostAsync(new Uri(new Uri(instance.Urls.First()), relative), null);
            response.StatusCode.ShouldBe(HttpStatusCode.OK);
            (await response.Content.ReadAsStringAsync()).ShouldBe(expected);
            response.Headers.GetValues(ShardHeaders.Instance).ShouldBe(["i0"]);
        }
    }

    [Fact]
    public async Task GrpcService_OtherInstance_StreamsWithTrailersFromTheOwner()
    {
        using var channel = GrpcChannel.ForAddress(Other.Urls.First());
        var scores = new Scoring.ScoringClient(channel);
        var metadata = new Metadata { { "x-player", Key } };
        var total = await scores.AddAsync(new Points(), metadata);
        (total.Total_, total.Instance).ShouldBe((1, "i0"));

        using var watch = scores.Watch(new Points(), metadata);
        var totals = await watch.ResponseStream.ReadAllAsync().Select(next => next.Total_).ToListAsync();
        totals.ShouldBe([2, 3, 4]);
        watch.GetTrailers().GetValue("x-sent").ShouldBe("3");
    }

    [Fact]
    public async Task GrpcService_OtherInstance_AnswersWhileTheCallerStillSends()
    {
        using var channel = GrpcChannel.ForAddress(Other.Urls.First());
        using var chat = new Scoring.ScoringClient(channel).Chat(new Metadata { { "x-player", Key } });
        for (var i = 1; i <= 3; i++)
        {
            await chat.RequestStream.WriteAsync(new Points());
            (await Eventually.Within(chat.ResponseStream.MoveNext(), $"answer {i}")).ShouldBeTrue();
            chat.ResponseStream.Current.Total_.ShouldBe(i);
        }
        await chat.RequestStream.CompleteAsync();
        (await Eventually.Within(chat.ResponseStream.MoveNext(), "an end")).ShouldBeFalse();
    }

    [Fact]
    public async Task GrpcService_NoKey_TellsWhatIsMissing()
    {
        using var channel = GrpcChannel.ForAddress(Other.Urls.First());
        var failure = await Should.ThrowAsync<RpcException>(
            new Scoring.ScoringClient(channel).AddAsync(new Points()).ResponseAsync);
        failure.StatusCode.ShouldBe(StatusCode.InvalidArgument);
        failure.Status.Detail.ShouldContain("x-player");
    }

    [Fact]
    public async Task WebSocket_OtherInstance_IsUpgradedAtTheOwner()
    {
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(
            new Uri($"{Other.Urls.First().Replace("http:", "ws:", StringComparison.Ordinal)}/files/{Key}/echo"), default);
        await socket.SendAsync(Encoding.UTF8.GetBytes("over there"), WebSocketMessageType.Text, true, default);
        var buffer = new byte[100];
        var got = await socket.ReceiveAsync(buffer, default);
        Encoding.UTF8.GetString(buffer, 0, got.Count).ShouldBe("over there");
        await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, default);
        socket.CloseStatusDescription.ShouldBe("i0");
    }

    [Fact]
    public async Task StreamOfEvents_OtherInstance_BeginsBeforeTheFirstEvent()
    {
        using var response = await Eventually.Within(
            client!.GetAsync($"/players/{Key}/events", HttpCompletionOption.ResponseHeadersRead), "headers");
        ScoreApplication.Events.TrySetResult("goal");
        (await response.Content.ReadAsStringAsync()).ShouldBe("goal");
    }

    [Fact]
    public async Task WebSocket_InstanceBetweenStops_IsNotWaitedFor()
    {
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(
            new Uri($"{Other.Urls.First().Replace("http:", "ws:", StringComparison.Ordinal)}/files/{Key}/echo"), default);
        var longest = TimeSpan.FromSeconds(20);
        await Other.StopAsync().WaitAsync(longest);
        await Should.ThrowAsync<WebSocketException>(socket.ReceiveAsync(new byte[1], default));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task LargeBody_OtherInstance_ArrivesWhole(bool isChunked)
    {
        const int Length = 64 * 1024 * 1024;
        using var request = new HttpRequestMessage(HttpMethod.Put, $"/files/{Key}")
        {
            Content = new StreamContent(new MemoryStream(Enumerable.Repeat((byte)1, Length).ToArray())),
        };
        request.Headers.TransferEncodingChunked = isChunked;
        using var response = await client!.SendAsync(request);
        (await response.Content.ReadAsStringAsync()).ShouldBe($"{Length} {Length}");
    }

    [Fact]
    public async Task BodyAboveTheServersLimit_AnyInstance_Gets413()
    {
        const int Length = 31_000_000;
        foreach (var instance in cluster!.Instances)
        {
            using var request = new HttpRequestMessage(HttpMethod.Put, $"{instance.Urls.First()}/files/{Key}/limited")
            {
                Content = new ByteArrayContent(new byte[Length]),
            };
            // Otherwise the answer may meet a client that is still sending.
            request.Headers.ExpectContinue = true;
            using var response = await client!.SendAsync(request);
            response.StatusCode.ShouldBe(HttpStatusCode.RequestEntityTooLarge);
        }
    }

    [Fact]
    public async Task BodyThatIsNone_AnyInstance_Gets400()
    {
        foreach (var instance in cluster!.Instances)
        {
            using var tcp = new TcpClient();
            await tcp.ConnectAsync(IPAddress.Loopback, new Uri(instance.Urls.First()).Port);
            await using var stream = tcp.GetStream();
            await stream.WriteAsync(Encoding.ASCII.GetBytes(
                $"PUT /files/{Key}/ HTTP/1.1\r\nHost: games\r\nTransfer-Encoding: chunked\r\n\r\nno chunk\r\n"));
            var status = await new StreamReader(stream).ReadLineAsync();
            status.ShouldBe("HTTP/1.1 400 Bad Request");
        }
    }

    [Fact]
    public async Task FormWithAntiforgeryToken_OtherInstance_ArrivesWhole()
    {
        const int Length = 3 * 1024 * 1024;
        using var form = new MultipartFormDataContent
        {
            { new StringContent(await SendAsync("/token")), "__RequestVerificationToken" },
            { new ByteArrayContent(new byte[Length]), "portrait", "me.png" },
        };
        using var response = await client!.PostAsync($"/players/{Key}/portrait", form);
        (await response.Content.ReadAsStringAsync()).ShouldBe($"{Length} at i0");
    }

    [Theory]
    [InlineData(false, "a&b,é ")]
    [InlineData(true, "a&b,é mé.png:100000")]
    public async Task Form_ThatAMiddlewareHasRead_OtherInstance_ArrivesWhole(bool isMultipart, string expected)
    {
        using HttpContent form = isMultipart
            ? new MultipartFormDataContent
            {
                { new StringContent("a&b"), "näme" }, { new StringContent("é"), "näme" }, { new ByteArrayContent(new byte[100_000]), "portrait", "mé.png" },
            }
            : new FormUrlEncodedContent([new("näme", "a&b"), new("näme", "é")]);
        using var response = await client!.PostAsync($"/players/{Key}/form?read", form);
        (await response.Content.ReadAsStringAsync()).ShouldBe(expected);
    }

    [Fact]
    public async Task RequestTimeout_OtherInstance_IsAGatewayTimeout()
    {
        using var response = await client!.GetAsync($"/players/{Key}/slow?timeout");
        response.StatusCode.ShouldBe(HttpStatusCode.GatewayTimeout);
    }

    [Fact]
    public async Task HandlerThatThrows_OtherInstance_IsAnsweredAtOnce()
    {
        using var response = await client!.PostAsync($"/players/{Key}/failure", null);
        response.StatusCode.ShouldBe(HttpStatusCode.InternalServerError);
    }

    [Fact]
    public async Task Key_FromHeaderQueryOrFunction_IsWhatTheHandlerGets()
    {
        (await SendAsync("/search?tenant=a%2Fb%20%C5%BE")).ShouldBe("a/b ž");
        (await SendAsync("/function", ("Authorization", "Bearer seven"))).ShouldBe("seven");
        (await SendAsync("/tenants/whoami", ("X-Tenant", Key))).ShouldEndWith("at i0");
        foreach (var instance in cluster!.Instances)
            (await SendAsync($"{instance.Urls.First()}/tenants/key", ("X-Tenant", "žofie"))).ShouldBe("žofie");
    }

    [Theory]
    [InlineData("/search", "the query parameter 'tenant' is missing")]
    [InlineData("/search?tenant=", "the query parameter 'tenant' is missing or empty")]
    [InlineData("/search?tenant=a&tenant=b", "the query parameter 'tenant' occurs 2 times")]
    [InlineData("/tenants/whoami", "the header 'X-Tenant' is missing")]
    [InlineData("/function", "key function")]
    public async Task NoKey_AnyEndpoint_Gets400WithTheReason(string path, string reason)
    {
        using var response = await client!.GetAsync(path);
        response.StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        var problem = await response.Content.ReadFromJsonAsync<ProblemDetails>();
        problem!.Detail!.ShouldContain(reason, Case.Insensitive);
    }

    [Fact]
    public async Task Router_WrongInstance_Gets421()
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/players/{Key}/score");
        request.Headers.Add(ShardHeaders.Shard, Owner.GetHost().FindShard(Core.Keys.KeyHash.Of(Key))!.Value.Value);
        using var response = await client!.SendAsync(request);
        response.StatusCode.ShouldBe(HttpStatusCode.MisdirectedRequest);
        response.Headers.GetValues(ShardHeaders.OwnerAddress).ShouldBe([Owner.Urls.First()]);
    }

    [Fact]
    public async Task Router_OtherKeyThanTheEndpoints_Gets400WithBoth()
    {
        await using var router = new ShardRouter(
            new ShardRouterOptions { Namespace = "counters", Servers = [cluster!.Address] },
            ServerChannels.Connect([cluster.Address]));
        router.Start();
        using var routed = new HttpClient(new ShardRoutingHandler(router) { InnerHandler = new SocketsHttpHandler() });
        foreach (var (sent, status) in new[] { ("alice", HttpStatusCode.BadRequest), ("žofie/b", HttpStatusCode.OK) })
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "http://shards/players/%C5%BEofie%2Fb/score")
                .SetShardKey(sent);
            using var response = await routed.SendAsync(request);
            response.StatusCode.ShouldBe(status);
            if (status == HttpStatusCode.OK)
                continue;
            var problem = await response.Content.ReadFromJsonAsync<ProblemDetails>();
            problem!.Detail!.ShouldContain("'alice'");
            problem.Detail!.ShouldContain("'žofie/b'");
        }
    }

    [Theory]
    [InlineData("a%2Fb", "a/b")]
    [InlineData("a%252Fb", "a%2Fb")]
    [InlineData("100%25%20%C5%BE%3F", "100% ž?")]
    [InlineData("..%2F..", "../..")]
    public async Task PathAndHost_SentOn_ArriveAsTheyWere(string escaped, string key)
    {
        foreach (var instance in cluster!.Instances)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"{instance.Urls.First()}/players/{escaped}");
            request.Headers.Host = "games.example";
            using var response = await client!.SendAsync(request);
            (await response.Content.ReadAsStringAsync()).ShouldBe($"{key} of games.example");
            response.Headers.GetValues("X-Frame-Options").ShouldBe(["DENY"], "both instances set it");
        }
    }

    [Fact]
    public async Task CallerBehindALoadBalancer_SentOn_IsTheSameForTheOwner()
    {
        foreach (var instance in cluster!.Instances)
        {
            var caller = await SendAsync(
                $"{instance.Urls.First()}/players/{Key}/caller", ("X-Forwarded-For", "198.51.100.1, 203.0.113.7"),
                ("X-Forwarded-Proto", "https"), ("X-Forwarded-Host", "games.example"));
            caller.ShouldBe("203.0.113.7 by https to games.example");
        }
    }

    [Fact]
    public async Task EndpointWithoutRule_AnyInstance_RunsWhereItIsCalled() =>
        (await SendAsync("/free")).ShouldBe("free");

    private async Task<string> SendAsync(string path, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        foreach (var (name, value) in headers)
            request.Headers.TryAddWithoutValidation(name, value);
        using var response = await client!.SendAsync(request);
        var body = await response.Content.ReadAsStringAsync();
        response.StatusCode.ShouldBe(HttpStatusCode.OK, body);
        return body;
    }
}
