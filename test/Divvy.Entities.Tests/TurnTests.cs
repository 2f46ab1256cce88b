using System.Collections.Concurrent;
using System.Diagnostics;
using Divvy.Client.Storage;
using Divvy.Entities.Tests.Fixtures;
using Divvy.StorageFormats;
using Divvy.TestKit;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

public sealed class TurnTests
{
    [Theory]
    [InlineData(ValueLoading.Resident)]
    [InlineData(ValueLoading.OnDemand)]
    public async Task Calls_ThatReadAwaitAndWrite_LoseNoUpdateAndSurviveACrash(ValueLoading loading)
    {
        await using var world = await World.StartAsync(loading: loading);
        world.Script.Steps["x"] = async _ => await Task.Yield();

        var counts = await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => world["k"].AppendAsync("x")));
        await world.Cluster.OwnerOf("k").CrashAsync();

        counts.Order().ShouldBe(Enumerable.Range(1, 30));
        (await world["k"].ItemsAsync()).Count.ShouldBe(30);
    }

    [Fact]
    public async Task ReadOnlyTurns_RunTogether_AndAWriteWaitsForThemInOrder()
    {
        await using var world = await World.StartAsync(1);
        var held = world.Script.Hold("look");
        Task[] looks = [world["k"].LookAsync("look"), world["k"].LookAsync("look")];
        await world.EnteredAsync("look", 2);

        var (write, after) = (world["k"].AppendAsync("x"), world["k"].ItemsAsync());
        await world["other"].AppendAsync("y");
        world.Script.RunsOf("x").ShouldBe(0);
        held.SetResult();

        await Task.WhenAll([.. looks, write]);
        (await after).ShouldBe(["x"]);
    }

    [Fact]
    public async Task Turn_ThatThrows_LeavesNothingBehind()
    {
        await using var world = await World.StartAsync();
        await world["k"].AppendAsync("kept");

        var failure = await Should.ThrowAsync<EntityException>(world["k"].DoAllAndThrowAsync());
        await world.AdvanceAsync(TimeSpan.FromSeconds(1));

        failure.Message.ShouldBe("Probe/k.DoAllAndThrow: System.FormatException: It was told to.");
        (failure.Is<FormatException>(), failure.MayHaveRun, failure.Reason).ShouldBe((true, false, "It was told to."));
        (await world["k"].ItemsAsync()).ShouldBe(["kept"]);
        (await world["k"].PositionAsync()).ShouldBe(1);
        world.Script.RunsOf("lost").ShouldBe(0);
    }

    [Fact]
    public async Task Commit_ThatFails_FailsItsTurnAndReloadsTheEntity()
    {
        await using var world = await World.StartAsync();
        await world["k"].AppendAsync("kept");
        await world.Cluster.WaitForEntitiesAsync();
        world.Cluster.FailNextWrite(ShardStoreFailure.Full);

        (await Should.ThrowAsync<EntityException>(world["k"].AppendAsync("lost"))).Failure.ShouldBe(EntityFailure.Full);

        (await world["k"].ItemsAsync()).ShouldBe(["kept"]);
    }

    [Fact]
    public async Task Read_BehindAWriteThatAFullStoreRejects_Succeeds()
    {
        await using var world = await World.StartAsync(1);
        await world["k"].AppendAsync("kept");
        await world.Cluster.WaitForEntitiesAsync();
        var writes = new TaskCompletionSource();
        world.Cluster.Server.WritesMayContinue = writes.Task;
        world.Cluster.FailNextWrite(ShardStoreFailure.Full);
        var write = world["k"].AppendAsync("lost");
        await world.EnteredAsync("lost");

        var read = world["k"].LookAsync("look");
        await world.EnteredAsync("look");
        writes.SetResult();

        await read;
        world.Script.RunsOf("look").ShouldBe(2);
        (await Should.ThrowAsync<EntityException>(write)).Failure.ShouldBe(EntityFailure.Full);
        (await world["k"].ItemsAsync()).ShouldBe(["kept"]);
    }

    [Fact]
    public async Task Turn_AfterLargeWritesThatAFullStoreHasRejected_DoesNotGetTheirFailure()
    {
        await using var world = await World.StartAsync(1);

        // The writes add up to the amount at which a turn waits for those before it.
        for (var round = 1; round <= 8; round++)
        {
            await world.Cluster.WaitForEntitiesAsync();
            world.Cluster.FailNextWrite(ShardStoreFailure.Full);
            (await Should.ThrowAsync<EntityException>(world["k"].GrowAsync(200_000))).Failure.ShouldBe(EntityFailure.Full);

            (await world["k"].AppendAsync("kept")).ShouldBe(round);
        }
    }

    [Fact]
    public async Task Repair_DuringATurn_IsNotOverwritten()
    {
        await using var world = await World.StartAsync();
        var held = world.Script.Hold("x");
        var call = world["k"].AppendAsync("x");
        await world.EnteredAsync("x");

        await world.WriteAsync("k", nameof(Probe), new("""{"items":["repaired"]}"""u8.ToArray(), 0));
        held.SetResult();

        (await call).ShouldBe(2);
        (await world["k"].ItemsAsync()).ShouldBe(["repaired", "x"]);
    }

    [Fact]
    public async Task State_OfAnotherShape_IsMigratedOrRejected()
    {
        await using var world = await World.StartAsync(more: services =>
            services.AddShardStore(World.Space, store => store.AddMigration<string[], ProbeState>(old => new() { Items = [.. old] })));
        await world.WriteAsync("old", nameof(Probe), new("""["a"]"""u8.ToArray(), 0));
        await world.WriteAsync("odd", nameof(Probe), new("7"u8.ToArray(), 0));

        (await world["old"].AppendAsync("b")).ShouldBe(2);
        var failure = await Should.ThrowAsync<EntityException>(world["odd"].AppendAsync("b"));

        failure.Failure.ShouldBe(EntityFailure.Unreadable);
        failure.Message.ShouldContain("AddMigration");
    }

    [Fact]
    public async Task State_WithARandomDefault_IsStoredByItsFirstTurn()
    {
        await using var world = await World.StartAsync(1, options => options.MaxIdleBytes = 0, more: services => services.AddEntity<Token>());
        var token = world.ClientFor("k").Get<Token>("k");

        (await token.TakeAsync()).ShouldBe(await token.TakeAsync());
    }

    [Fact]
    public async Task State_WithAPropertyThatFollowsTheClock_CanBeRead()
    {
        await using var world = await World.StartAsync(1, more: services => services.AddEntity<Aging>());

        (await world.ClientFor("k").Get<Aging>("k").AgeAsync()).ShouldBePositive();
    }

    [Fact]
    public async Task State_AboveTheLimit_FailsAndKeepsTheFormerState()
    {
        await using var world = await World.StartAsync();
        await world["k"].AppendAsync("kept");

        var failure = await Should.ThrowAsync<EntityException>(world["k"].GrowAsync(300_000));

        failure.Failure.ShouldBe(EntityFailure.TooLarge);
        failure.Message.ShouldContain("MaxValueBytes");
        (await Should.ThrowAsync<EntityException>(world["k"].TellAsync("k", new string('x', 260_000)))).Message.ShouldContain("allow 251904");
        (await world["k"].ItemsAsync()).ShouldBe(["kept"]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Method_ThatNeverReturns_TimesOutAndChangesNothingLater(bool blocksItsThread)
    {
        await using var world = await World.StartAsync(options: options => options.TurnTimeout = TimeSpan.FromMilliseconds(500));
        var held = world.Script.Hold("hang");
        if (blocksItsThread)
            world.Script.Steps["hang"] = _ => Task.FromResult(held.Task.Wait(Eventually.Patience, CancellationToken.None));

        await world["k"].AppendAsync("first");
        await world["k"].AppendAsync("second");
        var failure = await Should.ThrowAsync<EntityException>(world["k"].AppendAsync("hang"));
        await world["k"].AppendAsync("third");
        held.SetResult();

        failure.Failure.ShouldBe(EntityFailure.TimedOut);
        (await world["k"].ItemsAsync()).ShouldBe(["first", "second", "third"]);
    }

    [Fact]
    public async Task Method_ThatBlocksAfterItHasWaitedForItsTurn_TimesOut()
    {
        await using var world = await World.StartAsync(1, options => options.TurnTimeout = TimeSpan.FromSeconds(1));
        using var blocked = new ManualResetEventSlim();
        var held = world.Script.Hold("first");
        world.Script.Steps["hang"] = _ => Task.FromResult(blocked.Wait(Eventually.Patience, CancellationToken.None));
        // The first calls of a process can wait before they are sent, and then arrive in any order.
        await world["k"].ItemsAsync();
        Task[] calls = [world["k"].AppendAsync("first"), world["k"].AppendAsync("hang"), world["k"].AppendAsync("last")];

        held.SetResult();

        (await Should.ThrowAsync<EntityException>(calls[1])).Failure.ShouldBe(EntityFailure.TimedOut);
        await Task.WhenAll(calls[0], calls[2]);
        blocked.Set();
        (await world["k"].ItemsAsync()).ShouldBe(["first", "last"]);
    }

    [Fact]
    public async Task ReadOnlyMethod_ThatBlocksTheThreadOfItsCall_GivesUpItsEntity()
    {
        await using var world = await World.StartAsync(options: options => options.TurnTimeout = TimeSpan.FromMilliseconds(500));
        using var held = new ManualResetEventSlim();
        world.Script.Steps["hang"] = _ => Task.FromResult(held.Wait(Eventually.Patience, CancellationToken.None));
        for (var quick = 0; quick < 20; quick++)
            await world["k"].LookAsync("quick");
        var blocked = world["k"].LookAsync("hang");
        await world.EnteredAsync("hang");

        (await world["k"].AppendAsync("x").Within("a write")).ShouldBe(1);

        held.Set();
        await blocked.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    [Fact]
    public async Task Flood_OnOneKey_IsRejectedWhileOtherKeysAreServed()
    {
        await using var world = await World.StartAsync(options: options => options.MaxQueuedTurns = 10);
        var held = world.Script.Hold("x");
        var flood = Enumerable.Range(0, 2000).Select(_ => world["k"].AppendAsync("x")).ToList();

        await Eventually.Until(() => flood.Count(call => call.IsFaulted) == 2000 - 11, "the rejections");
        await Task.WhenAll(Enumerable.Range(0, 20).Select(key => world[$"other-{key}"].AppendAsync("y")));
        held.SetResult();

        var failure = await Should.ThrowAsync<EntityException>(flood.First(call => call.IsFaulted));
        (failure.Failure, failure.MayHaveRun).ShouldBe((EntityFailure.Overloaded, false));
        (await Task.WhenAll(flood.Where(call => !call.IsFaulted))).Max().ShouldBe(11);
    }

    [Fact]
    public async Task Calls_InACycle_FailAtOnceAndNameIt()
    {
        await using var world = await World.StartAsync();
        await world["a"].VisitAsync(["b", "c"]);

        var failure = await Should.ThrowAsync<EntityException>(world["a"].VisitAsync(["b", "c", "a"]));

        failure.Failure.ShouldBe(EntityFailure.Cycle);
        failure.Message.ShouldContain("demo/Probe/a -> demo/Probe/b -> demo/Probe/c -> demo/Probe/a");
    }

    [Fact]
    public async Task Misuse_FailsOnTheFirstRun()
    {
        await using var world = await World.StartAsync(1);

        await FailsAsync(world["k"].CheatAsync(), "marked [ReadOnly]");
        await FailsAsync(world["k"].MisuseAsync("no method"), "must be followed by the method");
        await FailsAsync(world["k"].MisuseAsync("other class"), "use Schedule<Probe>");
        await FailsAsync(world["k"].MisuseAsync("not hosted"), "call AddEntity<Unhosted>()");
        await FailsAsync(world.ClientFor("k").Get<Unhosted>("k").TouchAsync(), "does not host the entity class Unhosted");
        await world["k"].MisuseAsync("leak");
        Should.Throw<InvalidOperationException>(world.Script.Leaked!).Message.ShouldContain("outside of its turn");
        (await world["k"].ItemsAsync()).ShouldBeEmpty();

        static async Task FailsAsync(Task call, string cause) => (await Should.ThrowAsync<EntityException>(call)).Message.ShouldContain(cause);
    }

    [Theory]
    [InlineData(0, 60)]
    [InlineData(1 << 20, 0)]
    public async Task Entity_BeyondTheBudgetOrIdle_IsEvictedAndDisposed(int bytes, int seconds)
    {
        await using var world = await World.StartAsync(
            1, options => (options.MaxIdleBytes, options.IdleTimeout) = (bytes, TimeSpan.FromSeconds(seconds)), more: services => services.AddEntity<Kept>());
        var kept = world.ClientFor("k").Get<Kept>("k");
        await kept.NoteAsync();
        var first = await kept.TouchAsync();

        await Eventually.Until(() => Scoped.Disposed.ContainsKey(first), "the end of the object");

        (await kept.TouchAsync()).ShouldNotBe(first);
        (await kept.ItemsAsync()).Count.ShouldBe(1);
    }

    [Fact]
    public async Task Object_OfAFailedTurn_IsReleased_WhileTheEntityStaysBusy()
    {
        await using var world = await World.StartAsync(1, more: services => services.AddEntity<Kept>());
        var kept = world.ClientFor("k").Get<Kept>("k");
        var discarded = await kept.TouchAsync();
        var first = world.Script.Hold("first");
        var second = world.Script.Hold("second");
        var failing = kept.WaitAsync("first");
        await Eventually.Until(() => world.Script.RunsOf("first") == 1, "the first turn");
        var next = kept.WaitAsync("second");

        first.SetException(new FormatException());

        await Should.ThrowAsync<EntityException>(failing);
        await Eventually.Until(() => Scoped.Disposed.ContainsKey(discarded), "the end of the object");
        second.SetResult();
        await next;
    }

    [Fact]
    public async Task Entity_ThatOnlyATimerHasLoaded_DoesNotStayInMemory()
    {
        await using var world = await World.StartAsync(options: options => options.IdleTimeout = TimeSpan.FromDays(1), more: services => services.AddEntity<Kept>());
        var kept = world.ClientFor("k").Get<Kept>("k");
        await kept.NoteInAsync(TimeSpan.FromHours(1));
        // A failed turn discards the object.
        await Should.ThrowAsync<EntityException>(kept.ThrowAsync());

        await world.AdvanceAsync(TimeSpan.FromHours(1));

        var used = Guid.Parse((await kept.ItemsAsync()).Single());
        (await kept.TouchAsync()).ShouldNotBe(used);
    }

    [Fact]
    public async Task State_WithOneOfTwoDefaults_IsTheSameFromItsFirstReadOn()
    {
        await using var world = await World.StartAsync(1, options => options.MaxIdleBytes = 0, more: services => services.AddEntity<Coin>());
        for (var key = 0; key < 30; key++)
        {
            var coin = world.ClientFor("k").Get<Coin>($"{key}");
            var first = await coin.PeekAsync();

            (await coin.PeekAsync(), await coin.TakeAsync(), await coin.PeekAsync()).ShouldBe((first, first, first));
        }
    }

    [Fact]
    public async Task State_WithARandomDefault_IsTheSameFromItsFirstReadOn_WithoutCreatingTheEntity()
    {
        await using var world = await World.StartAsync(3, options => options.MaxIdleBytes = 0, more: services => services.AddEntity<Token>());
        var read = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => Token().PeekAsync()));
        await world.Cluster.OwnerOf("k").CrashAsync();

        read.Distinct().ShouldBe([await Token().PeekAsync()]);
        (await world.ClientFor("k").ListAsync<Token>().ToListAsync()).ShouldBeEmpty();
        (await Token().TakeAsync()).ShouldBe(read[0]);
        (await world.ValuesAsync("k", ValueKind.Draft, nameof(Token))).ShouldBeEmpty();
        await Token().ClearAsync();
        var next = await Token().PeekAsync();
        next.ShouldNotBe(read[0]);
        (await Token().PeekAsync()).ShouldBe(next);

        EntityRef<Token> Token() => world.ClientFor("k").Get<Token>("k");
    }

    [Fact]
    public async Task ReadOnlyMethod_ThatChangesTheStateAfterManyRuns_ChangesNothingThatOtherTurnsSee()
    {
        await using var world = await World.StartAsync(1, more: services => services.AddEntity<Kept>());
        var kept = world.ClientFor("k").Get<Kept>("k");
        for (var run = 0; run < 200; run++)
            await kept.LookAsync(cheats: false);
        var held = world.Script.Hold("cheated");
        var cheat = kept.LookAsync(cheats: true, "cheated");
        await world.EnteredAsync("cheated");

        (await kept.ItemsAsync()).ShouldBeEmpty();
        (await kept.LookAsync(cheats: false)).ShouldBe(0);
        held.SetResult();

        (await Should.ThrowAsync<EntityException>(cheat)).Message.ShouldContain("marked [ReadOnly]");
        await kept.NoteAsync();
        (await kept.ItemsAsync()).ShouldNotContain("cheat");
    }

    [Theory]
    [InlineData("state", 1)]
    [InlineData("message", 1)]
    [InlineData("nothing", 0)]
    public async Task Flush_AfterAChange_LogsAWarningOnce(string change, int warnings)
    {
        await using var world = await World.StartAsync(1);

        await world["k"].FlushAsync(change);
        await world["k"].FlushAsync(change);

        world.Log.Lines.Count(line => line.StartsWith("Probe/k.Flush calls FlushAsync after a change", StringComparison.Ordinal)).ShouldBe(warnings);
    }

    [Theory]
    [InlineData(ValueLoading.Resident)]
    [InlineData(ValueLoading.OnDemand)]
    public async Task List_FindsTheEntitiesWithAState_AndTheStoreHidesTheirOtherValues(ValueLoading loading)
    {
        await using var world = await World.StartAsync(loading: loading);
        string[] keys = [.. Enumerable.Range(0, 40).Select(number => $"key-{number}")];
        await Task.WhenAll(keys.Select(key => world[key].AppendAsync("x")));
        await world["only read"].ItemsAsync();
        await world["only called"].CancelAsync("none");

        (await world.ClientFor("k").ListAsync<Probe>().ToListAsync()).ShouldBe(keys, ignoreOrder: true);
        var store = world.Cluster.OwnerOf("key-0").Services.GetRequiredService<ShardStore>();
        (await store.ListAsync("key-0")).ShouldBe([new("key-0", "Probe")]);
        (await store.ListOwnedAsync().ToListAsync()).ShouldAllBe(value => value.Name == "Probe");
    }

    [Fact]
    public async Task Trace_GoesOnThroughAMessageAndATimer()
    {
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Divvy.Client",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using var world = await World.StartAsync();
        var request = new Activity("request").Start();

        await world["a"].TellAsync("b", "x");
        await world["a"].InAsync("timer", TimeSpan.FromHours(1), "y");
        request.Stop();
        await world.AdvanceAsync(TimeSpan.FromHours(1));

        spans.Where(span => span.TraceId == request.TraceId && span.DisplayName.StartsWith("Probe", StringComparison.Ordinal))
            .Select(span => $"{span.DisplayName} {span.GetTagItem("key")}")
            .ShouldBe(["Probe.Tell a", "Probe.Append b", "Probe.In a", "Probe.Append a"], ignoreOrder: true);
    }
}
