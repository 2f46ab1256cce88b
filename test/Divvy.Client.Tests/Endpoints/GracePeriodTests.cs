using System.Net;
using Divvy.Client.AspNetCore;
using Divvy.Client.Http;
using Divvy.Client.Tests.Servers;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;

namespace Divvy.Client.Tests.Endpoints;

/// <summary>How long an ordinary request may delay a move (R29), in virtual time.</summary>
public sealed class GracePeriodTests : IAsyncLifetime
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(2);

    private readonly TaskCompletionSource<(Shard Shard, CancellationToken Aborted)> entered =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly TaskCompletionSource<string> result = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private EndpointFixture instance = null!;
    private FakeSession session = null!;

    public async Task InitializeAsync()
    {
        instance = await EndpointFixture.StartAsync(
            configure: options => options.MoveGracePeriod = Grace,
            use: app => app.MapGet("/slow/{order}", (bool obeys, Shard shard, CancellationToken aborted) =>
            {
                entered.SetResult((shard, aborted));
                return result.Task.WaitAsync(obeys ? aborted : default);
            }).RequireShard("order"));
        await instance.RouteAsync("http://127.0.0.1:5001");
        session = await instance.Hosting.StartAsync(100, 60_000, Wire.Role("s1", 5, RoleKind.RoleActive));
        await session.ReadAckAsync(Acknowledgement.Active);
    }

    public async Task DisposeAsync()
    {
        result.TrySetResult("late");
        await instance.DisposeAsync();
    }

    [Fact]
    public async Task Request_EndsWithinTheGracePeriod_IsAnswered()
    {
        var (response, shard, aborted) = await BeginMoveAsync(obeys: true);

        instance.Hosting.Time.Advance(Grace - TimeSpan.FromMilliseconds(1));
        (aborted.IsCancellationRequested || shard.OwnershipEnded.IsCancellationRequested).ShouldBeFalse();
        result.SetResult("done");

        (await (await response).Content.ReadAsStringAsync()).ShouldBe("done");
        await session.ReadAckAsync(Acknowledgement.Yielded);
    }

    [Fact]
    public async Task Request_OutlastsTheGracePeriod_IsCancelled()
    {
        var (response, _, _) = await BeginMoveAsync(obeys: true);

        instance.Hosting.Time.Advance(Grace);

        await ShouldBeWithheldAsync(response);
        await session.ReadAckAsync(Acknowledgement.Yielded);
    }

    [Fact]
    public async Task Request_IgnoresItsToken_DoesNotHoldTheShardAndIsNotAnswered()
    {
        var (response, _, _) = await BeginMoveAsync(obeys: false);

        instance.Hosting.Time.Advance(Grace);
        instance.Hosting.Time.Advance(TimeSpan.FromMilliseconds(250));

        await session.ReadAckAsync(Acknowledgement.Yielded);
        result.SetResult("done");
        await ShouldBeWithheldAsync(response);
    }

    [Fact]
    public async Task Move_CalledOff_LetsTheRequestRunOn()
    {
        var (response, _, _) = await BeginMoveAsync(obeys: true);
        await session.SendAsync(Wire.Role("s1", 7, RoleKind.RoleActive));
        await session.ReadAckAsync(Acknowledgement.Active);

        instance.Hosting.Time.Advance(2 * Grace);
        result.SetResult("done");

        (await (await response).Content.ReadAsStringAsync()).ShouldBe("done");
    }

    private static async Task ShouldBeWithheldAsync(Task<HttpResponseMessage> pending)
    {
        using var response = await Eventually.Within(pending, "a response");
        response.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        response.Headers.GetValues(ShardHeaders.NotExecuted).ShouldBe(["0"]);
        (await response.Content.ReadAsStringAsync()).ShouldContain("MoveGracePeriod");
    }

    private async Task<(Task<HttpResponseMessage>, Shard, CancellationToken)> BeginMoveAsync(bool obeys)
    {
        var response = instance.Client.GetAsync($"/slow/7?obeys={obeys}");
        var (shard, aborted) = await Eventually.Within(entered.Task, "a request");
        await session.SendAsync(Wire.Role("s1", 6, RoleKind.RoleYielding, 1, Wire.Peer("b", 200, "http://127.0.0.1:5002")));
        await Eventually.Until(
            () => instance.Hosting.Host.Shards.Single().Role == Core.Hosting.ShardRole.Yielding, "the new role");
        return (response, shard, aborted);
    }
}
