using Divvy.Client.Storage;
using Divvy.Entities.Tests.Fixtures;
using Divvy.StorageFormats;
using Divvy.TestKit;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>A turn that has changed another entity finishes before any other turn of its entity (E33).</summary>
[Trait("Category", "Slow")]
public sealed class InterruptedTurnTests
{
    [Theory]
    [InlineData("call")]
    [InlineData("large call")]
    [InlineData("keyed call")]
    [InlineData("message")]
    [InlineData("timer")]
    public async Task Turn_InterruptedByACrash_FinishesBeforeASecondPayment(string cause)
    {
        await using var world = await World.StartAsync(3, more: services => services.AddShardStore(World.Space, store => store.MaxValueBytes = 8000));
        await InterruptAsync(world, cause, () => PauseWork(world));

        await world.Biller("k").PayAsync("");

        (await world["wallet"].ItemsAsync()).ShouldBe(["pay"]);
        (await world.ValuesAsync("k", ValueKind.Begun, nameof(Biller))).ShouldBeEmpty();
        (await world.ValuesAsync("k", ValueKind.Run, nameof(Biller))).ShouldBeEmpty();
        (await world.ValuesAsync("k", ValueKind.Parked, nameof(Biller))).ShouldBeEmpty();
    }

    [Fact]
    public async Task Timer_WhoseValuesAnImportDeletesWhileItRuns_StoresNothing()
    {
        await using var world = await World.StartAsync(1);
        var held = world.Script.Hold("paid");
        world.Programs["pay"] = async run =>
        {
            await run.Entities.Get<Probe>("wallet").AppendAsync("pay");
            await world.Script.RunAsync("paid", default);
            return "paid";
        };
        await world.Scripted("k").RunInAsync(TimeSpan.Zero, "pay");
        await world.EnteredAsync("paid");

        foreach (var kind in (ValueKind[])[ValueKind.Timer, ValueKind.Run, ValueKind.Begun])
        {
            foreach (var name in (await world.ValuesAsync("k", kind, nameof(Scripted))).Keys)
                await world.WriteAsync("k", ValueNames.Of(nameof(Scripted), kind, name), null);
        }

        held.SetResult();
        await world.Cluster.WaitForEntitiesAsync();

        (await world.Scripted("k").ResultsAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Turn_WhileTheLastInstanceStops_MakesItsCallsAndEnds()
    {
        await using var world = await World.StartAsync(1);
        var held = world.Script.Hold("began");
        world.Programs["pay"] = async run =>
        {
            await world.Script.RunAsync("began", default);
            foreach (var wallet in Enumerable.Range(0, 8))
                await run[$"wallet-{wallet}"].AppendAsync("pay");
            return "paid";
        };
        var paying = world.Scripted("k").RunAsync("pay");
        await world.EnteredAsync("began");
        var host = world.Cluster.Instances[0].Hosts.Single();

        var stopping = world.Cluster.Instances[0].DrainAsync();
        await Eventually.Until(() => host.IsFinishing, "the end of the drain");
        held.SetResult();

        (await paying).ShouldBe("paid");
        await stopping;
    }

    [Fact]
    public async Task Call_InterruptedByACrash_FinishesBeforeReads()
    {
        await using var world = await World.StartAsync(3);
        await InterruptAsync(world, "call", () => PauseWork(world));

        var reads = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => world.Biller("k").ItemsAsync()));

        reads.ShouldAllBe(items => items.Count == 1);
        world.Script.RunsOf("paid").ShouldBe(2);
    }

    [Theory]
    [InlineData("call")]
    [InlineData("keyed call")]
    public async Task Call_WhoseCallerIsGone_FinishesAfterALongOutage(string cause)
    {
        await using var world = await World.StartAsync(3);
        await InterruptAsync(world, cause, () => world.Clock.Advance(TimeSpan.FromDays(3)));

        await world.Cluster.WaitForEntitiesAsync();

        world.Script.RunsOf("paid").ShouldBe(2);
        (await world.Biller("k").ItemsAsync()).ShouldBe(["paid"]);
        (await world["wallet"].ItemsAsync()).ShouldBe(["pay"]);
    }

    [Fact]
    public async Task Call_WhoseCallerIsGone_AndThatThenFails_IsParked_AndAnOperatorFinishesIt()
    {
        await using var world = await World.StartAsync(3);
        await InterruptAsync(world, "call", () => world.Script.Fail("paid"));
        await world.Cluster.WaitForEntitiesAsync();
        await world.AdvanceAsync(TimeSpan.FromDays(30));
        world.Script.Steps.Clear();

        await world.RetryParkedAsync("k", nameof(Biller));

        (await world.Biller("k").ItemsAsync()).ShouldBe(["paid"]);
        (await world["wallet"].ItemsAsync()).ShouldBe(["pay"]);
    }

    [Fact]
    public async Task ParkedCall_ThatIsFinishedBesideAJournalThatExpires_LeavesNoEpoch()
    {
        await using var world = await World.StartAsync(3);
        await InterruptAsync(world, "call", () => world.Script.Fail("paid"));
        await world.Cluster.WaitForEntitiesAsync();
        var parked = Parked.Parser.ParseFrom((await world.ValuesAsync("k", ValueKind.Parked, nameof(Biller))).Single().Value.Bytes);
        var other = new TurnIdentity(parked.Lane, "other");
        await world.WriteAsync("k", other.EpochName(nameof(Biller)), new([1], 0));
        await world.WriteAsync("k", $"{other.JournalName(nameof(Biller))}0", new([], world.Clock.GetUtcNow().AddDays(1).ToUnixTimeMilliseconds()));
        world.Script.Steps.Clear();

        await world.RetryParkedAsync("k", nameof(Biller));

        (await world.ValuesAsync("k", ValueKind.Run, nameof(Biller))).Keys.ShouldHaveSingleItem().ShouldNotEndWith(TurnIdentity.Epoch);
    }

    [Fact]
    public async Task Call_ThatItsCallerCancelsAfterAChange_Finishes()
    {
        await using var world = await World.StartAsync(1);
        var held = new TaskCompletionSource();
        world.Script.Steps["paid"] = held.Task.WaitAsync;
        using var cancellation = new CancellationTokenSource();
        var call = world.Biller("k").PayAsync("", cancellation.Token);
        await world.EnteredAsync("paid");

        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(call);
        held.SetResult();

        (await world.Biller("k").ItemsAsync()).ShouldBe(["paid"]);
        world.Script.RunsOf("paid").ShouldBe(1);
    }

    [Fact]
    public async Task Call_ThatItsCallerCancelsAfterCallsThatChangedNothing_IsNotResumed()
    {
        await using var world = await World.StartAsync(1);
        world.Script.Steps["waiting"] = token => Task.Delay(Timeout.Infinite, token);
        world.Programs["wait"] = async run =>
        {
            await run.Entities.Get<Biller>("stock").TryTakeAsync("seat");
            await world.Script.RunAsync("waiting", run.Token);
            return "taken";
        };
        using var cancellation = new CancellationTokenSource();
        var call = world.Scripted("k").RunAsync("wait", cancellation.Token);
        await world.EnteredAsync("waiting");
        world.Script.Steps.Clear();

        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(call);

        (await world.Scripted("k").ResultsAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task NewState_WithARandomDefault_IsTheSameInTheNextRun()
    {
        await using var world = await World.StartAsync(3, more: services => services.AddEntity<Voucher>());
        var voucher = world.ClientFor("k").Get<Voucher>("k");
        world.Script.Hold("listed");
        var call = voucher.CreateAsync();
        await world.EnteredAsync("listed");
        world.Script.Steps.Clear();

        await world.Cluster.OwnerOf("k").CrashAsync();

        var code = await call;
        (await world["index"].ItemsAsync()).ShouldBe([code]);
        (await world.ValuesAsync("k", ValueKind.Draft, nameof(Voucher))).ShouldBeEmpty();
    }

    [Fact]
    public async Task Call_ThatFindsNoRoomWhenItIsResumed_StillComesFirst()
    {
        await using var world = await World.StartAsync(3);
        await InterruptAsync(world, "call", () => PauseWork(world));
        world.Script.Steps["paid"] = _ => Task.Run(() => world.Cluster.FailNextWrite(ShardStoreFailure.Full), CancellationToken.None);

        (await Should.ThrowAsync<EntityException>(world.Biller("k").PayAsync(""))).Failure.ShouldBe(EntityFailure.Full);
        world.Script.Steps.Clear();
        await world.Biller("k").PayAsync("");

        (await world["wallet"].ItemsAsync()).ShouldBe(["pay"]);
    }

    [Fact]
    public async Task Call_WhoseFailureFindsNoRoom_MayHaveRun()
    {
        await using var world = await World.StartAsync(1);
        world.Script.Steps["pay"] = _ =>
        {
            world.Cluster.FailNextWrite(ShardStoreFailure.Full);
            throw new FormatException();
        };

        var failure = await Should.ThrowAsync<EntityException>(world.Biller("k").PayAsync(""));

        (failure.Failure, failure.MayHaveRun).ShouldBe((EntityFailure.Full, true));
    }

    [Fact]
    public async Task Rerun_ThatDeclinesBeforeItsRecordedChange_HasAnUnknownOutcome()
    {
        await using var world = await World.StartAsync(1);
        var entity = world.Biller("k").WithIdempotencyKey("one");
        world.Script.Steps["paid"] = _ => throw new IOException();
        await Should.ThrowAsync<EntityException>(entity.PayUnlessClosedAsync());
        await world.Biller("k").AddAsync("closed");

        var failure = await Should.ThrowAsync<EntityException>(entity.PayUnlessClosedAsync());

        failure.Failure.ShouldBe(EntityFailure.OutcomeUnknown);
    }

    [Fact]
    public async Task Turn_ThatAMoveCancels_CannotReactToThat()
    {
        await using var world = await World.StartAsync();
        world.Script.Steps["slow"] = token => Task.Delay(Timeout.Infinite, token);
        world.Programs["buy"] = async run =>
        {
            await run["wallet"].AppendAsync("pay");
            var slow = await Task.WhenAny(world.Script.RunAsync("slow", run.Token));
            if (slow.IsCanceled)
                await run["wallet"].AppendAsync("refund");
            return $"{slow.Status}";
        };
        var call = world.Scripted("k").RunAsync("buy");
        await world.EnteredAsync("slow");
        world.Script.Steps.Clear();

        await world.Cluster.OwnerOf("k").DrainAsync();

        (await call).ShouldBe("RanToCompletion");
        world.Script.RunsOf("refund").ShouldBe(0);
    }

    [Fact]
    public async Task Call_WhoseJournalHasExpired_IsReported()
    {
        await using var world = await World.StartAsync(3);
        await InterruptAsync(world, "call", () => world.Clock.Advance(TimeSpan.FromDays(30)));

        await world.Cluster.WaitForEntitiesAsync();

        world.Script.RunsOf("paid").ShouldBe(1);
        world.Log.Lines.ShouldContain(line => line.StartsWith("A call of Biller 'k' was interrupted", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Call_ThatIsImportedOverAnEntityInMemory_FinishesBeforeReads()
    {
        await using var world = await World.StartAsync(1);
        List<(string Name, StoredValue Value)> exported = [];
        world.Script.Steps["paid"] = async _ =>
        {
            foreach (var kind in (ValueKind[])[ValueKind.Run, ValueKind.Begun])
            {
                var values = await world.ValuesAsync("k", kind, nameof(Biller));
                exported.AddRange(values.Select(one => (ValueNames.Of(nameof(Biller), kind, one.Key), one.Value)));
            }
        };
        await world.Biller("k").PayAsync("");
        foreach (var name in (await world.ValuesAsync("k", ValueKind.Slot, nameof(Biller))).Keys)
            await world.WriteAsync("k", ValueNames.Of(nameof(Biller), ValueKind.Slot, name), null);
        await world.WriteAsync("k", nameof(Biller), null);
        (await world.Biller("k").ItemsAsync()).ShouldBeEmpty();
        world.Script.Steps["paid"] = _ => Task.CompletedTask;

        foreach (var (name, value) in exported)
            await world.WriteAsync("k", name, value);

        (await world.Biller("k").ItemsAsync()).ShouldBe(["paid"]);
    }

    [Fact]
    public async Task Mark_OfATurnThatAnEarlierVersionHasFinished_IsOnlyRemoved()
    {
        await using var world = await World.StartAsync(1);
        StoredValue mark = null!;
        world.Script.Steps["paid"] = async _ => mark = (await world.ValuesAsync("k", ValueKind.Begun, nameof(Biller)))[""];
        await world.Biller("k").PayAsync("");
        await world.Biller("k").DeleteAsync();
        await world.WriteAsync("k", ValueNames.Of(nameof(Biller), ValueKind.Begun), mark);

        await world.AdvanceAsync(TimeSpan.FromHours(1));

        (await world.ValuesAsync("k", ValueKind.Begun, nameof(Biller))).ShouldBeEmpty();
        (await world["wallet"].ItemsAsync()).ShouldBe(["pay"]);
    }

    /// <summary>Otherwise the next owner's scan would usually find the turn first.</summary>
    private static void PauseWork(World world)
    {
        foreach (var instance in world.Cluster.Instances)
            instance.Services.GetRequiredService<EntityClient>().Transport.Options.IsPaused = true;
    }

    /// <summary>Crashes the owner after the payment. A call comes from that owner, so nobody retries it.</summary>
    private static async Task InterruptAsync(World world, string cause, Action? beforeCrash = null)
    {
        var owner = world.Cluster.OwnerOf("k");
        var entity = owner.Services.GetRequiredService<EntityClient>().Get<Biller>("k");
        world.Script.Hold("paid");
        using var gone = new CancellationTokenSource();
        var started = cause switch
        {
            "call" => entity.PayAsync("", gone.Token),
            "large call" => entity.PayAsync(new('.', 30_000), gone.Token),
            "keyed call" => entity.WithIdempotencyKey("one").PayAsync("", gone.Token),
            "message" => world.Biller("from").OrderAsync("k", CancellationToken.None),
            _ => entity.PayInAsync(TimeSpan.Zero, hasHandler: false, CancellationToken.None),
        };
        await world.EnteredAsync("paid");
        await gone.CancelAsync();
        await started.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        world.Script.Steps.Clear();
        beforeCrash?.Invoke();
        await owner.CrashAsync();
    }
}
