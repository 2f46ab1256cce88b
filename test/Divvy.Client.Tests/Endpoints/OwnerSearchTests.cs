using System.Net;
using Divvy.Client.AspNetCore;
using Divvy.Client.Http;
using Divvy.Client.Tests.Http;
using Divvy.Client.Tests.Servers;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;
using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Builder;

namespace Divvy.Client.Tests.Endpoints;

/// <summary>What an instance does with requests for a shard that is elsewhere, for callers that know nothing of
/// shards.</summary>
public sealed class OwnerSearchTests
{
    private const string First = "http://10.0.0.1:81";
    private const string Second = "http://10.0.0.2:81";

    [Fact]
    public async Task MovedMeanwhile_Request_IsSentAgainWithItsBodyToTheNewOwner()
    {
        var peers = new StubHandler((_, sent) => sent == 1 ? Misdirected(Second) : Text("there"));
        await using var instance = await StartAsync(peers, First);
        var response = await PostAsync(instance, "three apples");

        (await response.Content.ReadAsStringAsync()).ShouldBe("there");
        peers.Sent.ShouldBe([($"{First}/orders/7", "three apples"), ($"{Second}/orders/7", "three apples")]);
    }

    [Fact]
    public async Task GivenOnSinceItWasGivenAway_Request_GoesToWhomTheTableNames()
    {
        var peers = new StubHandler((request, _) => Text(request.RequestUri!.Host));
        await using var instance = await EndpointFixture.StartAsync(peers);
        var stream = await instance.Hosting.StartAsync(100, 60_000, Wire.Role("s1", 5, RoleKind.RoleActive));
        await stream.ReadAckAsync(Acknowledgement.Active);
        await stream.SendAsync(Wire.Role("s1", 6, RoleKind.RoleYielding, 1, Wire.Peer("b", 200, First)));
        await stream.ReadAckAsync(Acknowledgement.Yielded);
        await instance.RouteAsync(Second, revision: 8);

        (await (await PostAsync(instance, "x")).Content.ReadAsStringAsync()).ShouldBe("10.0.0.2");
    }

    [Fact]
    public async Task NotExecuted_Request_IsSentAgain()
    {
        var peers = new StubHandler((_, sent) => sent == 1 ? Unavailable(wasExecuted: false) : Text("there"));
        await using var instance = await StartAsync(peers, First);
        var answer = PostAsync(instance, "x");
        await AdvanceUntilAsync(instance, answer);
        (await answer).StatusCode.ShouldBe(HttpStatusCode.OK);
        peers.Sent.Count.ShouldBe(2);
    }

    [Fact]
    public async Task PerhapsExecuted_Post_IsNotSentAgain()
    {
        var peers = new StubHandler((_, _) => Unavailable(wasExecuted: true));
        await using var instance = await StartAsync(peers, First);
        (await PostAsync(instance, "x")).StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        peers.Sent.Count.ShouldBe(1);
    }

    [Fact]
    public async Task BrokenConnection_Post_IsNotSentAgainAndSaysThatItMayHaveRun()
    {
        var peers = new StubHandler((_, _) => throw new HttpRequestException(HttpRequestError.ResponseEnded));
        await using var instance = await StartAsync(peers, First);
        var response = await PostAsync(instance, "x");
        response.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        response.Headers.GetValues(ShardHeaders.NotExecuted).ShouldBe(["0"]);
        peers.Sent.Count.ShouldBe(1);
    }

    [Fact]
    public async Task OwnerCannotBeConnectedInTime_Post_IsSentAgain()
    {
        var peers = new StubHandler((_, sent) => sent == 1
            ? throw new TaskCanceledException("", new TimeoutException("no connection within 2 s"))
            : Text("there"));
        await using var instance = await StartAsync(peers, First);
        var answer = PostAsync(instance, "x");
        await AdvanceUntilAsync(instance, answer);
        (await answer).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task BodyAboveTheLimit_MovedMeanwhile_IsRefusedAsNotExecuted()
    {
        var peers = new StubHandler((_, _) => Misdirected(Second));
        await using var instance = await StartAsync(peers, First, maxRepeatedBytes: 4);
        var response = await PostAsync(instance, "12345");
        response.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        response.Headers.GetValues(ShardHeaders.NotExecuted).ShouldBe(["1"]);
        peers.Sent.Count.ShouldBe(1);
    }

    [Fact]
    public async Task ApplicationsOwn421_Request_IsItsAnswer()
    {
        var peers = new StubHandler((_, _) => StubHandler.Answer(HttpStatusCode.MisdirectedRequest));
        await using var instance = await StartAsync(peers, First);
        (await PostAsync(instance, "x")).StatusCode.ShouldBe(HttpStatusCode.MisdirectedRequest);
    }

    [Fact]
    public async Task NoOwner_Request_IsRefusedWhenTheTimeIsOver()
    {
        await using var instance = await StartAsync(new StubHandler((_, _) => Text("never")), address: null);
        var answer = PostAsync(instance, "x");
        await instance.Hosting.Time.WaitForTimerAsync(TimeSpan.FromSeconds(30));
        instance.Hosting.Time.Advance(TimeSpan.FromSeconds(31));

        var response = await Eventually.Within(answer, "an answer");
        response.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        (await response.Content.ReadAsStringAsync()).ShouldContain("key '7'");
        (await response.Content.ReadAsStringAsync()).ShouldContain("has no owner");
    }

    [Fact]
    public async Task SilentOwner_Request_IsGivenUpAfterAnswerTimeout()
    {
        var asked = new TaskCompletionSource();
        await using var instance = await StartAsync(new SilentHandler(asked), First);
        var answer = PostAsync(instance, "x");
        await Eventually.Within(asked.Task, "a request that was sent on");
        instance.Hosting.Time.Advance(TimeSpan.FromSeconds(101));

        var response = await Eventually.Within(answer, "an answer");
        response.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        response.Headers.GetValues(ShardHeaders.NotExecuted).ShouldBe(["0"]);
    }

    [Fact]
    public async Task SilentOwner_GrpcStream_OutlastsAnswerTimeout()
    {
        var asked = new TaskCompletionSource();
        var owner = new SilentHandler(asked);
        var text = Grpc.Core.Marshallers.StringMarshaller;
        var method = new Grpc.Core.Method<string, string>(Grpc.Core.MethodType.ServerStreaming, "s", "m", text, text);
        await using var instance = await EndpointFixture.StartAsync(owner, use: app => app
            .MapPost("/watch/{key}", () => "").RequireShard("key").WithMetadata(new GrpcMethodMetadata(typeof(object), method)));
        await instance.RouteAsync(First);
        var answer = instance.Client.PostAsync("/watch/7", new StringContent("", null, "application/grpc"));
        await Eventually.Within(asked.Task, "a request that was sent on");

        instance.Hosting.Time.Advance(TimeSpan.FromSeconds(101));
        owner.Response.SetResult(Text("first message"));

        (await (await Eventually.Within(answer, "an answer")).Content.ReadAsStringAsync()).ShouldBe("first message");
    }

    [Fact]
    public async Task RefusedByTheServers_Request_Gets503ThatSaysWhy()
    {
        await using var instance = await EndpointFixture.StartAsync();
        instance.Hosting.Server.Refusal = new RpcException(RpcStatusCode.NotFound, "there is no namespace 'orders'");
        instance.Hosting.Host.Start();
        await Eventually.Until(() => instance.Hosting.Host.RegistrationProblem is not null, "a refusal");

        var response = await PostAsync(instance, "x");
        response.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        var body = await response.Content.ReadAsStringAsync();
        body.ShouldContain("not registered yet");
        body.ShouldContain("there is no namespace 'orders'");
    }

    [Fact]
    public async Task ShardThatCannotBeLoaded_Request_IsToldWhyWhenItHasWaited()
    {
        await using var instance = await EndpointFixture.StartAsync();
        instance.Hosting.Handler.OnAdd = (_, _, _) => throw new InvalidOperationException("disk full");
        await instance.RouteAsync("http://127.0.0.1:5001");
        var stream = await instance.Hosting.StartAsync(100, 60_000, Wire.Role("s1", 5, RoleKind.RoleActive));
        await stream.ReadAckAsync(Acknowledgement.Failed);

        var answer = PostAsync(instance, "x");
        await Eventually.Until(() => instance.Hosting.Host.WaitingRequests == 1, "a request that waits");
        instance.Hosting.Time.Advance(TimeSpan.FromSeconds(11));
        var response = await Eventually.Within(answer, "an answer");
        response.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        (await response.Content.ReadAsStringAsync()).ShouldContain("disk full");
    }

    [Fact]
    public async Task Leaving_EndlessRequest_IsToldWhenItsShardIsToMove()
    {
        await using var instance = await EndpointFixture.StartAsync();
        await instance.RouteAsync(First);
        var stream = await instance.Hosting.StartAsync(100, 60_000, Wire.Role("s1", 5, RoleKind.RoleActive));
        await stream.ReadAckAsync(Acknowledgement.Active);
        using var response = await instance.Client.GetAsync("/orders/7/until-told", HttpCompletionOption.ResponseHeadersRead);

        await stream.SendAsync(Wire.Role("s1", 6, RoleKind.RoleYielding, 1, Wire.Peer("b", 200, Second)));
        (await Eventually.Within(response.Content.ReadAsStringAsync(), "an end of the request")).ShouldBe("told");
        await stream.ReadAckAsync(Acknowledgement.Yielded);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task BehindUseShardHost_Request_FollowsTheEndpointsRule(bool isBeforeRouting, bool isRouted)
    {
        await using var instance = await EndpointFixture.StartAsync(use: app =>
        {
            if (isBeforeRouting)
                app.UseShardHost();
            app.UseRouting();
            if (!isBeforeRouting)
                app.UseShardHost();
        });
        await instance.RouteAsync("http://127.0.0.1:5001");
        var stream = await instance.Hosting.StartAsync(100, 60_000, Wire.Role("s1", 5, RoleKind.RoleActive));
        await stream.ReadAckAsync(Acknowledgement.Active);
        if (isRouted)
            instance.Client.DefaultRequestHeaders.Add(ShardHeaders.Shard, "s1");
        (await (await PostAsync(instance, "x")).Content.ReadAsStringAsync()).ShouldBe("here 7");

        instance.Client.DefaultRequestHeaders.Add(ShardHeaders.Key, "8");
        (await PostAsync(instance, "x")).StatusCode.ShouldBe(HttpStatusCode.BadRequest);
    }

    private static async Task<EndpointFixture> StartAsync(
        HttpMessageHandler peers, string? address, int maxRepeatedBytes = 1_000)
    {
        var instance = await EndpointFixture.StartAsync(peers, options => options.MaxRepeatedBytes = maxRepeatedBytes);
        await instance.RouteAsync(address);
        return instance;
    }

    private static Task<HttpResponseMessage> PostAsync(EndpointFixture instance, string body) =>
        instance.Client.PostAsync("/orders/7", new StringContent(body));

    /// <summary>Lets the pauses between attempts pass.</summary>
    private static async Task AdvanceUntilAsync(EndpointFixture instance, Task answer)
    {
        await instance.Hosting.Time.WaitForTimerAsync(left => left <= TimeSpan.FromMilliseconds(250), "a pause");
        instance.Hosting.Time.Advance(TimeSpan.FromMilliseconds(250));
        await Eventually.Within(answer, "an answer");
    }

    private static HttpResponseMessage Text(string text) => new(HttpStatusCode.OK) { Content = new StringContent(text) };

    private static HttpResponseMessage Misdirected(string address)
    {
        var response = StubHandler.Answer(
            HttpStatusCode.MisdirectedRequest, (ShardHeaders.Instance, "x"), (ShardHeaders.Shard, "s1"),
            (ShardHeaders.Revision, "9"), (ShardHeaders.OwnerAddress, address));
        response.Content = new StringContent("{}", null, "application/problem+json");
        return response;
    }

    private static HttpResponseMessage Unavailable(bool wasExecuted) => StubHandler.Answer(
        HttpStatusCode.ServiceUnavailable, (ShardHeaders.NotExecuted, wasExecuted ? "0" : "1"));

    private sealed class SilentHandler(TaskCompletionSource asked) : HttpMessageHandler
    {
        public TaskCompletionSource<HttpResponseMessage> Response { get; } = new();

        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            asked.SetResult();
            return await Response.Task.WaitAsync(cancellationToken);
        }
    }
}
