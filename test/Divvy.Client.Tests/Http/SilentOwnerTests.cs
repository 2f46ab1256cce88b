using Divvy.Client.Http;
using Divvy.Client.Overload;
using Divvy.Client.Tests.Endpoints;
using Divvy.Client.Tests.Routing;
using Divvy.Client.Tests.Servers;
using Divvy.TestKit;

namespace Divvy.Client.Tests.Http;

/// <summary>Requests to an owner that is frozen or dead.</summary>
public sealed class SilentOwnerTests : IAsyncLifetime
{
    private readonly ManualTimeProvider time = new();
    private readonly FrozenOwner frozen = new();
    private readonly RouterFixture fixture;
    private FakeRoutingStream routes = null!;

    public SilentOwnerTests() => fixture = new RouterFixture(time: time);

    public async Task InitializeAsync() => routes = await fixture.StartAsync(FrozenOwner.Address);

    public async Task DisposeAsync() => await fixture.DisposeAsync();

    [Fact]
    public async Task Send_ShardIsTakenOver_GivesUpOnlyWhatMayRunTwice()
    {
        var read = SendAsync(HttpMethod.Get);
        await frozen.NextAttemptAsync();
        var write = SendAsync(HttpMethod.Post);
        await frozen.NextAttemptAsync();

        await routes.SendDeltaAsync(11, Wire.Takeover(11, "http://next"));

        (await read).ShouldBe("next");
        time.Advance(TimeSpan.FromSeconds(10));
        (await Should.ThrowAsync<ShardDeadlineException>(write)).Message.ShouldContain("1 attempts");
    }

    [Fact]
    public async Task Send_ShardMovesAsPlanned_WaitsForTheAnswerThatIsPassedBack()
    {
        var abandoned = fixture.Router.LanesTo(FrozenOwner.Address).Requests.Abandoned;
        await routes.SendDeltaAsync(11, Wire.Route("s1", 11, "http://next", generation: 2));
        await routes.SendDeltaAsync(12, Wire.Route("s1", 12, "http://next", generation: 2));
        await Eventually.Until(() => fixture.Router.Table.Revision.Value == 12, "the move");
        abandoned.IsCancellationRequested.ShouldBeFalse();
    }

    [Fact]
    public async Task Move_FromAnOverloadedOwner_TakesItsLimitAlong()
    {
        var (lane, request) = (fixture.Router.LanesTo(FrozenOwner.Address).Requests, new LaneRequest(100, 10_000, 60_000));
        var turns = Enumerable.Range(0, 101).Select(_ => lane.EnterAsync(request, default).AsTask()).ToList();
        time.Advance(TimeSpan.FromSeconds(10));
        lane.Leave(await turns[99], isAnswered: false);

        await routes.SendDeltaAsync(11, Wire.Route("s1", 11, "http://next", generation: 2));
        await Eventually.Until(() => fixture.Router.Table.Revision.Value == 11, "the move");

        var next = fixture.Router.LanesTo("http://next").Requests;
        turns.Count(_ => next.EnterAsync(request, default).AsTask().IsCompleted).ShouldBe(AdaptiveLimit.Least);
    }

    [Fact]
    public async Task Send_NoAnswerWithinItsShare_IsGivenUp()
    {
        var read = SendAsync(HttpMethod.Get, new ShardRoutingOptions { AttemptShare = 0.25 });
        var attempt = await frozen.NextAttemptAsync();
        await routes.SendDeltaAsync(11, Wire.Route("s1", 11, "http://next", generation: 2));

        time.Advance(TimeSpan.FromSeconds(2.5));

        attempt.IsCancellationRequested.ShouldBeTrue();
        (await read).ShouldBe("next");
    }

    [Fact]
    public async Task Send_ManyToADeadOwner_TryAgainWithinTheBudgetAndAllReachTheNext()
    {
        const int Requests = 300;
        var dead = new DeadOwner { InnerHandler = frozen };
        var sent = Enumerable.Range(0, Requests).Select(_ => SendAsync(HttpMethod.Post, network: dead)).ToList();
        for (var quarter = 0; quarter < 4; quarter++)
        {
            time.Advance(TimeSpan.FromSeconds(0.25));
            await Eventually.Until(() => time.ArmedTimers == 2 * Requests, "a deadline and a pause of each");
        }
        (dead.Refused - Requests).ShouldBeInRange(100, 120);

        await routes.SendDeltaAsync(11, Wire.Takeover(11, "http://next"));
        (await Task.WhenAll(sent)).ShouldAllBe(answer => answer == "next");
    }

    [Fact]
    public async Task SentOnByAnInstance_ShardIsTakenOver_GoesToTheNextOwner()
    {
        await using var instance = await EndpointFixture.StartAsync(frozen);
        await instance.Hosting.StartAsync();
        var told = await instance.RouteAsync(FrozenOwner.Address);
        var read = instance.Client.GetStringAsync("/orders/7/until-told");
        await frozen.NextAttemptAsync();

        await told.SendDeltaAsync(11, Wire.Takeover(11, "http://next"));

        (await Eventually.Within(read, "an answer")).ShouldBe("next");
    }

    private async Task<string> SendAsync(
        HttpMethod method, ShardRoutingOptions? options = null, HttpMessageHandler? network = null)
    {
        var client = new HttpClient(new ShardRoutingHandler(fixture.Router, options, time) { InnerHandler = network ?? frozen });
        var sending = client.SendAsync(new HttpRequestMessage(method, "http://shards/").SetShardKey("7"));
        return await (await Eventually.Within(sending, "an answer")).Content.ReadAsStringAsync();
    }

    private sealed class DeadOwner : DelegatingHandler
    {
        private int refused;

        public int Refused => refused;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.RequestUri!.Host == "next")
                return base.SendAsync(request, cancellationToken);
            Interlocked.Increment(ref refused);
            throw new HttpRequestException(HttpRequestError.ConnectionError);
        }
    }
}
