using Divvy.Client.AspNetCore;
using Divvy.Client.Calls;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.Entities.Protocol;
using Divvy.Entities.Tests.Fixtures;
using Divvy.Testing;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Divvy.Entities.Tests;

/// <summary>Waiting until a read-only method has a result (E38).</summary>
[Trait("Category", "Slow")]
public sealed class OutcomeTests
{
    private static readonly TimeSpan forever = Timeout.InfiniteTimeSpan;

    [Theory]
    [InlineData(ValueLoading.Resident)]
    [InlineData(ValueLoading.OnDemand)]
    public async Task Wait_EndsWithTheCommitOfItsOutcome_WhicheverPartOfTheEntityHasIt(ValueLoading loading)
    {
        await using var world = await StartAsync(loading);
        var box = CashboxOf(world, "a");
        await box.MarkAsync("first");
        var outcome = box.WaitForOutcomeAsync(forever);
        var reached = box.WaitForReachedAsync(10, forever, doubled: true);
        var marked = box.WaitForMarkedAsync("second", forever);
        await world.EnteredAsync("outcome", times: 2);

        await box.MarkAsync("second");
        (await marked.WaitAsync(TimeSpan.FromSeconds(15))).ShouldBe(true);
        await box.AddAsync(9);
        await box.AddAsync(1);
        (await reached.WaitAsync(TimeSpan.FromSeconds(15))).ShouldBe(20);
        await box.CloseInAsync(TimeSpan.FromMinutes(1));
        outcome.IsCompleted.ShouldBeFalse();
        await world.AdvanceAsync(TimeSpan.FromMinutes(1));
        (await outcome.Within("the outcome")).ShouldBe("timer");
    }

    [Fact]
    public async Task Wait_ReturnsNullAtItsTimeout_AndStoresNothing()
    {
        await using var world = await StartAsync();
        await CashboxOf(world, "done").CloseAsync("paid");

        (await CashboxOf(world, "a").WaitForOutcomeAsync(TimeSpan.FromMilliseconds(100))).ShouldBeNull();
        (await CashboxOf(world, "done").WaitForOutcomeAsync(TimeSpan.Zero)).ShouldBe("paid");

        (await world.ExportAsync()).ShouldNotContain(one => one.Key.Key == "a");
        await Should.ThrowAsync<ArgumentOutOfRangeException>(CashboxOf(world, "a").WaitForOutcomeAsync(TimeSpan.FromSeconds(-5)));
        await Should.ThrowAsync<OperationCanceledException>(CashboxOf(world, "a").WaitForOutcomeAsync(forever, new CancellationToken(true)));
    }

    [Fact]
    public async Task Wait_ContinuesThroughAMoveAndACrash_AndHoldsUpNeither()
    {
        await using var world = await StartAsync(instances: 3);
        var waiter = world.Cluster.Instances.First(one => one != world.Cluster.OwnerOf("a"));
        var third = world.Cluster.Instances.First(one => one != world.Cluster.OwnerOf("a") && one != waiter);
        var outcome = ClientOf(waiter).Get<Cashbox>("a").WaitForOutcomeAsync(forever);
        await world.EnteredAsync("outcome", times: 2);

        await world.Cluster.MoveAsync("a", third).WaitAsync(TimeSpan.FromSeconds(15));
        await world.EnteredAsync("outcome", times: 3);
        await third.CrashAsync();
        await CashboxOf(world, "a").CloseAsync("paid");

        (await outcome.Within("the outcome")).ShouldBe("paid");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Deletion_EndsAWait_WhichDoesNotPutOffAnExpiry(bool expires)
    {
        await using var world = await StartAsync();
        await CashboxOf(world, "a").AddAsync(1);
        await world.AdvanceAsync(TimeSpan.FromHours(23));
        var response = world.Cluster.CreateClient().GetAsync("/outcome/a");
        await world.EnteredAsync("outcome", times: 2);

        await (expires ? world.AdvanceAsync(TimeSpan.FromHours(2), times: 3) : CashboxOf(world, "a").RemoveAsync());

        using var gone = await response.Within("the response");
        $"{(int)gone.StatusCode} {await gone.Content.ReadAsStringAsync()}".ShouldMatch("(?s)^410 .*was deleted");
    }

    [Fact]
    public async Task Deletion_EndsAWait_AlsoIfTheMethodHasAResultWithoutAState()
    {
        await using var world = await StartAsync();
        await CashboxOf(world, "a").AddAsync(3);
        var emptied = CashboxOf(world, "a").WaitForEmptiedAsync(forever);
        await world.EnteredAsync("emptied", times: 2);

        await CashboxOf(world, "a").RemoveAsync();

        (await Should.ThrowAsync<EntityException>(emptied)).Failure.ShouldBe(EntityFailure.Deleted);
    }

    [Fact]
    public async Task Event_WakesAWait()
    {
        await using var world = await World.StartAsync(2, more: services => services.AddEntity<Herald>());
        var herald = world.ClientFor("a").Get<Herald>("a");
        var announced = herald.WaitForAnnouncedAsync(forever);
        await world.EnteredAsync("announced", times: 2);

        await herald.AnnounceAsync();

        (await announced.WaitAsync(TimeSpan.FromSeconds(15))).ShouldNotBeNull();
    }

    [Fact]
    public async Task Waits_LeaveRoomForOtherCalls_AtAnyLimit()
    {
        await using var world = await World.StartAsync(
            2, more: services => services.AddEntity<Cashbox>().ConfigureAll<ShardCallOptions>(calls => calls.MaxCallsTaken = 40));
        var box = ClientOf(world.Cluster.Instances.First(one => one != world.Cluster.OwnerOf("a"))).Get<Cashbox>("a");
        var waits = Enumerable.Range(1, 60).Select(least => box.WaitForReachedAsync(least, forever)).ToList();
        var polls = world.Cluster.OwnerOf("a").Services.GetRequiredKeyedService<EntityHost>(World.Space).Shards.First().Context.Polls;

        await box.AddAsync(60).WaitAsync(TimeSpan.FromSeconds(15));

        (await Task.WhenAll(waits).Within("the outcomes")).ShouldAllBe(sum => sum == 60);
        Enumerable.Range(0, 40).Count(_ => polls.Enter(isForwarded: false)).ShouldBeLessThanOrEqualTo(30);
    }

    [Fact]
    public async Task Worker_ThatBeginsItsWaitAgain_DoesNotHoldUpTheStop()
    {
        await using var world = await StartAsync();
        var instance = world.Cluster.Instances[0];
        var lifetime = instance.Services.GetRequiredService<IHostApplicationLifetime>();
        lifetime.StopApplication();

        var late = ClientOf(instance).Get<Probe>("a").ReadEventsAsync().FirstAsync().AsTask();

        late.IsCompleted.ShouldBeFalse();
        await Should.ThrowAsync<OperationCanceledException>(late);
    }

    [Fact]
    public async Task Wait_InATurn_OrForAMethodThatThrows_Fails()
    {
        await using var world = await StartAsync();
        (await Should.ThrowAsync<EntityException>(CashboxOf(world, "a").WaitForAsync("b"))).Message.ShouldContain("cannot wait for Cashbox/b.Outcome");

        world.Script.Fail("outcome");

        (await Should.ThrowAsync<EntityException>(CashboxOf(world, "a").WaitForOutcomeAsync(forever))).Is<FormatException>().ShouldBeTrue();
    }

    [Fact]
    public async Task Polls_LeaveRoomInAShortQueue()
    {
        await using var world = await StartAsync(options: options => options.MaxQueuedTurns = 8);
        var client = world.ClientFor("a");
        var waits = Enumerable.Range(0, 30).Select(user => client.For(new EntityCallContext { User = $"{user}" }).Get<Cashbox>("a").WaitForOutcomeAsync(forever)).ToList();
        await world.EnteredAsync("outcome", times: 60);
        var held = world.Script.Hold("outcome");
        await CashboxOf(world, "a").AddAsync(1);
        await world.EnteredAsync("outcome", times: 61);

        var calls = Enumerable.Range(0, 5).Select(_ => CashboxOf(world, "a").AddAsync(1)).ToList();
        var turns = ((EntityShard)world.ShardsOf("a").Require(KeyHash.Of("a")).Worker!).Turns;
        await Eventually.Until(() => turns.Activations.WaitingCount >= 5, "the calls");
        held.SetResult();

        (await Task.WhenAll(calls)).Max().ShouldBe(6);
        await CashboxOf(world, "a").CloseAsync("paid");
        (await Task.WhenAll(waits).Within("the outcomes")).ShouldAllBe(outcome => outcome == "paid");
    }

    [Fact]
    public async Task Waits_ShareTheirReadsOnlyWithAnEqualContext_AndNeverFillTheQueue()
    {
        await using var world = await StartAsync(options: options => options.MaxQueuedTurns = 32);
        var client = world.ClientFor("a");
        var equal = Enumerable.Range(0, 200).Select(_ => client.Get<Cashbox>("a").WaitForOutcomeAsync(forever)).ToList();
        var users = Enumerable.Range(0, 200).Select(user => client.For(new EntityCallContext { User = $"{user}" }).Get<Cashbox>("a").WaitForUserAsync(forever)).ToList();
        await world.EnteredAsync("outcome", times: 201);

        for (var turn = 0; turn < 20; turn++)
            await CashboxOf(world, "a").AddAsync(1);
        await CashboxOf(world, "a").CloseAsync("paid");

        (await Task.WhenAll(equal).Within("the outcome")).ShouldAllBe(outcome => outcome == "paid");
        (await Task.WhenAll(users).Within("the outcomes")).ShouldBe(Enumerable.Range(0, 200).Select(user => $"{user}"));
        world.Script.RunsOf("outcome").ShouldBeLessThan(400);
    }

    [Theory]
    [InlineData("/outcome/a", "^503 .*stopping")]
    [InlineData("/events/a", "^503 .*stopping")]
    [InlineData("/start/a", "^504 .*repeat it with the same key")]
    public async Task Instance_ThatStops_HandsItsWaitsBack(string path, string expected)
    {
        await using var world = await StartAsync();
        var instance = world.Cluster.Instances[0];
        using var request = new HttpRequestMessage(path.Contains("start") ? HttpMethod.Post : HttpMethod.Get, path) { Headers = { { "Idempotency-Key", "one" } } };
        var waiting = instance.CreateClient().SendAsync(request);
        await world.EnteredAsync("outcome");

        instance.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();

        using var response = await waiting.Within("the response");
        $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}".ReplaceLineEndings(" ").ShouldMatch(expected);
    }

    [Fact]
    public async Task Poll_ThatHasFollowedItsShard_DoesNotHoldUpTheFormerOwner()
    {
        await using var world = await StartAsync();
        var services = world.Cluster.OwnerOf("a").Services;
        var host = services.GetRequiredKeyedService<ShardHost>(World.Space);
        using var admission = host.TryEnter(world.ShardsOf("a").Require(KeyHash.Of("a")).Shard.Shard)!;
        var shard = new Shard(host, admission, "a") { IsForwarded = true };
        EntityRequest[] polls =
        [
            new() { Type = nameof(Cashbox), Call = new() { Invocation = new() { Method = "Outcome" } }, WaitMs = 600_000 },
            new() { Type = nameof(Probe), EventsAfter = 0 },
        ];

        foreach (var poll in polls)
        {
            var reply = await services.GetRequiredKeyedService<EntityHost>(World.Space).HandleAsync(shard, poll, default).AsTask().Within("the reply");

            reply.PauseMs.ShouldBe(PollLimit.BusyPauseMs);
        }
    }

    [Fact]
    public async Task Request_ThatWaitsInAShard_IsHandedBackWhenThatMoves()
    {
        await using var world = await StartAsync();
        var waiting = world.Cluster.OwnerOf("a").CreateClient().GetAsync("/in-shard/a");
        await world.EnteredAsync("outcome");

        await world.Cluster.MoveAsync("a");

        using var response = await waiting.Within("the response");
        (await response.Content.ReadAsStringAsync()).ShouldContain("its shard is moving");
    }

    private static EntityClient ClientOf(TestInstance instance) => instance.Services.GetRequiredService<EntityClient>();

    private static EntityRef<Cashbox> CashboxOf(World world, string key) => world.ClientFor(key).Get<Cashbox>(key);

    private static Task<World> StartAsync(ValueLoading loading = ValueLoading.Resident, int instances = 2, Action<EntityOptions>? options = null) =>
        World.StartAsync(instances, options, loading, services => services.AddEntity<Cashbox>().AddSingleton<Microsoft.AspNetCore.Hosting.IStartupFilter>(new Web(Map)));

    private static void Map(IEndpointRouteBuilder routes)
    {
        var entities = routes.ServiceProvider.GetRequiredService<EntityClient>();
        routes.MapGet("/outcome/{id}", (string id) => entities.Get<Cashbox>(id).WaitForOutcomeAsync(forever));
        routes.MapGet("/in-shard/{id}", (string id) => entities.Get<Cashbox>(id).WaitForOutcomeAsync(forever)).RequireShard("id");
        routes.MapGet("/events/{id}", async (string id, Script script) =>
        {
            await script.RunAsync("outcome", default);
            return await entities.Get<Probe>(id).ReadEventsAsync().FirstAsync();
        });
        routes.MapPost("/start/{id}", async (string id) =>
        {
            await entities.Get<Cashbox>(id).AddAsync(1);
            return await entities.Get<Cashbox>(id).WaitForOutcomeAsync(forever);
        }).WithIdempotencyKeyAt<Cashbox>("id");
    }
}
