using System.Buffers;
using System.Threading.Channels;
using Divvy.Client.AspNetCore.PeerRoutes;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Connections;
using Divvy.Client.Calls.Server;
using Divvy.Client.Calls.Wire;
using Divvy.Client.Tests.Hosting;
using Divvy.Client.Tests.Routing;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Client.Tests.Calls;

/// <summary>An owner on a real port that has too much to do. It and its callers have virtual clocks of their own; a call
/// that adds 0 is answered when its token ends.</summary>
public sealed class BusyOwnerTests : IAsyncLifetime, IShardCallSerializer
{
    private readonly HostFixture owner = new();
    private readonly ManualTimeProvider callerTime = new();
    private readonly ShardCallOptions options = new();
    private readonly JsonCallSerializer json = new();
    private readonly Channel<CancellationToken> begun = Channel.CreateUnbounded<CancellationToken>();
    private WebApplication app = null!;
    private CallConnectionPool lines = null!;
    private Action? whileReading;
    private Action<AddAgain>? whileHandling;

    private string Address => app.Urls.Single();

    public async Task InitializeAsync()
    {
        var session = await owner.StartAsync(100, 600_000, Servers.Wire.Role("s1", 5, RoleKind.RoleActive));
        await session.ReadAckAsync(Acknowledgement.Active);
        options.Serializer = this;
        var handler = new FunctionCallHandler<AddAgain, long>(async (_, add, cancellationToken) =>
        {
            begun.Writer.TryWrite(cancellationToken);
            whileHandling?.Invoke(add);
            await Task.Delay(add.Amount == 0 ? Timeout.Infinite : 0, cancellationToken);
            return add.Amount;
        });
        var door = new CallEndpoint(owner.Host, options, [new CallMethod<AddAgain, long>(handler)], NullLogger.Instance);
        var builder = TestApplication.CreateBuilder();
        app = builder.Build();
        app.Run(context => new PeerMiddleware(_ => Task.CompletedTask, owner.Host, [door]).InvokeAsync(context));
        await app.StartAsync();
        lines = new CallConnectionPool("orders", options.ForConnections(), callerTime);
    }

    public async Task DisposeAsync()
    {
        lines.Dispose();
        await app.DisposeAsync();
        await owner.DisposeAsync();
    }

    void IShardCallSerializer.Write<T>(IBufferWriter<byte> output, T value) => json.Write(output, value);

    T IShardCallSerializer.Read<T>(ReadOnlySpan<byte> input)
    {
        whileReading?.Invoke();
        return json.Read<T>(input);
    }

    [Fact]
    public async Task Call_BeyondMaxCallsTaken_IsRefusedUntilOneEnds()
    {
        options.MaxCallsTaken = 1;
        var first = SendAsync(0);
        await NextBegunAsync();
        (await SendAsync(1)).ShouldBe(CallStatus.NotExecuted);

        callerTime.Advance(TimeSpan.FromSeconds(0.9));
        owner.Time.Advance(TimeSpan.FromSeconds(1.1));
        (await first).ShouldBe(CallStatus.Cancelled);
        (await SendAsync(1)).ShouldBe(CallStatus.Ok);
    }

    [Fact]
    public async Task Connection_BeyondMaxConnections_IsRefusedByTheOptionsName()
    {
        options.MaxConnections = 1;
        await SendAsync(1);
        using var more = new CallConnectionPool("orders", options.ForConnections(), callerTime);
        var refusal = await Should.ThrowAsync<HttpRequestException>(more.ConnectAsync(Address, default));
        refusal.Message.ShouldContain("MaxConnections");
    }

    /// <summary>The owner cannot tell this from a caller whose clock stood still, so that one must get through.</summary>
    [Fact]
    public async Task Call_ReadAfterItsDeadline_DoesNotRun()
    {
        await SendAsync(1);
        owner.Time.Advance(TimeSpan.FromSeconds(20));

        (await SendAsync(1)).ShouldBe(CallStatus.Stale);
        begun.Reader.Count.ShouldBe(1);
        (await SendAsync(1)).ShouldBe(CallStatus.Ok);
    }

    [Fact]
    public async Task Call_WhoseRequestIsSlowToRead_StillEndsAtItsDeadline()
    {
        whileReading = () => owner.Time.Advance(2 * Ticker.Period);
        _ = SendAsync(0);
        var token = await NextBegunAsync();
        owner.Time.Advance(TimeSpan.FromSeconds(2));
        token.IsCancellationRequested.ShouldBeTrue();
    }

    /// <summary>The caller's clock stands still, so it sends nothing whose answer could take this one along.</summary>
    [Fact]
    public async Task Call_ThatKeptTheReaderUntilAnotherTookOver_IsAnsweredOnAQuietLine()
    {
        using var blocking = new ManualResetEventSlim();
        whileHandling = add => blocking.Wait(add.Amount == 2 ? Timeout.Infinite : 0);
        var blocked = SendAsync(2);
        await NextBegunAsync();
        owner.Time.Advance(2 * Ticker.Period);
        (await SendAsync(1)).ShouldBe(CallStatus.Ok);

        blocking.Set();

        (await blocked).ShouldBe(CallStatus.Ok);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task CallAsync_RepeatableAndTakenOverOrPastItsShare_IsMadeAgain(bool isTakenOver)
    {
        await using var routing = new RouterFixture(time: callerTime);
        var routes = await routing.StartAsync(Address);
        using var caller = new ShardCaller(routing.Router, new ShardCallOptions { AttemptShare = isTakenOver ? 1 : 0.01 });
        _ = caller.CallAsync<AddAgain, long>("a", new AddAgain(0)).AsTask();
        var first = await NextBegunAsync();
        var abandoned = routing.Router.LanesTo(Address).Calls.Abandoned;

        await routes.SendDeltaAsync(11, new Route(Servers.Wire.Takeover(11, Address)) { TakenOver = isTakenOver });
        await Eventually.Until(() => abandoned.IsCancellationRequested == isTakenOver, "the news");
        await callerTime.WaitForTimerAsync(Ticker.Period);
        callerTime.Advance(TimeSpan.FromMilliseconds(100));

        await NextBegunAsync();
        first.IsCancellationRequested.ShouldBeTrue();
    }

    [Fact]
    public async Task CallAsync_NoPlaceInTime_SaysThatTheOwnerIsOverloadedAndNothingRan()
    {
        await using var routing = new RouterFixture(time: callerTime);
        await routing.StartAsync(Address);
        using var patient = new ShardCaller(routing.Router);
        using var hasty = new ShardCaller(routing.Router, new() { MaxCallsUnderWay = 1, Deadline = TimeSpan.FromSeconds(1) });
        _ = patient.CallAsync<AddAgain, long>("a", new AddAgain(0)).AsTask();
        await NextBegunAsync();
        var call = hasty.CallAsync<AddAgain, long>("a", new AddAgain(1)).AsTask();

        callerTime.Advance(TimeSpan.FromSeconds(1));

        var failure = await Should.ThrowAsync<ShardCallException>(Eventually.Within(call, "its end"));
        (failure.Failure, failure.MayHaveRun).ShouldBe((ShardCallFailure.Overloaded, false));
    }

    private Task<CancellationToken> NextBegunAsync() => Eventually.Get(begun.Reader, "a call at the handler");

    private async Task<CallStatus> SendAsync(int amount)
    {
        var line = await lines.ConnectAsync(Address, default);
        var head = new CallHead { Shard = "s1"u8, Method = "add-again"u8, LeftMs = 1_000 };
        var request = System.Text.Encoding.UTF8.GetBytes($$"""{"amount":{{amount}}}""");
        var answer = line.SendAsync(new RelayedCall { DueMs = long.MaxValue }, head, request, default);
        return await Eventually.Within(answer.AsTask(), "an answer");
    }
}
