using Divvy.Entities.Protocol;
using Divvy.Entities.Tests.Fixtures;
using Divvy.StorageFormats;
using Divvy.TestKit;
using Google.Protobuf;

namespace Divvy.Entities.Tests;

/// <summary>The calls of a turn that runs again (E13).</summary>
[Trait("Category", "Slow")]
public sealed class RerunTests
{
    private static readonly TimeSpan Week = TimeSpan.FromDays(7);

    [Theory]
    [InlineData(null)]
    [InlineData("a key, so that the store has the journal")]
    public async Task Turn_ThatReadsAndWithdraws_GetsTheSameReadAndIdentifiersAfterACrash(string? idempotencyKey)
    {
        await using var world = await World.StartAsync(3);
        var wallet = world.KeyAwayFrom("k");
        world.Programs["buy"] = async run =>
        {
            var ids = $"{run.TurnId} {run.Entities.NewId()}";
            if ((await run[wallet].ItemsAsync()).Count > 0)
                throw new InvalidOperationException("There are insufficient funds.");
            await run[wallet].AppendAsync(ids);
            await world.Script.RunAsync("paid", default);
            return ids;
        };
        var entity = idempotencyKey is null ? world.Scripted("k") : world.Scripted("k").WithIdempotencyKey(idempotencyKey);

        var result = await CrashInAsync(world, "paid", () => entity.RunAsync("buy"));

        (await world[wallet].ItemsAsync()).ShouldBe([result]);
        (await world.ValuesAsync("k", ValueKind.Run, nameof(Scripted))).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("another call", EntityFailure.OutcomeUnknown)]
    [InlineData("another call, caught", EntityFailure.OutcomeUnknown)]
    [InlineData("no call", EntityFailure.OutcomeUnknown)]
    [InlineData("an exception", EntityFailure.MethodFailed)]
    public async Task Turn_ThatTakesAnotherPathAfterACrash_MakesNoOtherCall_AndMayHaveRun(string second, EntityFailure expected)
    {
        await using var world = await World.StartAsync(3);
        var wallet = world.KeyAwayFrom("k");
        world.Programs["buy"] = async run =>
        {
            if (world.Script.RunsOf("paid") == 0)
                await run[wallet].AppendAsync("first");
            else if (second == "an exception")
                throw new InvalidOperationException("It is declined.");
            else if (second != "no call")
                await ((Task)run["other"].AppendAsync("second")).ConfigureAwait(second == "another call" ? default : ConfigureAwaitOptions.SuppressThrowing);
            await world.Script.RunAsync("paid", default);
            return "";
        };

        var failure = await Should.ThrowAsync<EntityException>(CrashInAsync(world, "paid", () => world.Scripted("k").RunAsync("buy")));

        (failure.Failure, failure.MayHaveRun).ShouldBe((expected, true));
        (await world["other"].ItemsAsync()).ShouldBeEmpty();
        (await world.Scripted("k").ResultsAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Turn_WhoseOnlyCallHasFailed_HasNotRun_AndItsRetryReadsAndCallsAgain()
    {
        await using var world = await World.StartAsync();
        world.Programs["buy"] = async run => $"{(await run["stock"].ItemsAsync()).Count} {await run["wallet"].AppendAsync("x")}";
        world.Script.Fail("x");
        (await Should.ThrowAsync<EntityException>(world.Scripted("k").RunAsync("buy"))).MayHaveRun.ShouldBeFalse();
        await world.Scripted("from").TellAsync("k", "buy");
        await world.Cluster.WaitForEntitiesAsync();

        world.Script.Steps.Clear();
        await world["stock"].AppendAsync("restocked");
        await world.AdvanceAsync(TimeSpan.FromSeconds(1));

        (await world.Scripted("k").ResultsAsync()).ShouldBe(["1 1"]);
    }

    [Fact]
    public async Task ConcurrentCalls_ThatStartInAnotherOrderInARetry_EachTakeEffectOnce()
    {
        await using var world = await World.StartAsync(options: options => options.RerunPatience = Eventually.Patience);
        world.Programs["both"] = async run => string.Join(' ', await Task.WhenAll(BranchAsync(run, "a"), BranchAsync(run, "b")));
        world.Script.Fail("a2");
        await world.Scripted("from").TellAsync("k", "both");
        await world.Cluster.WaitForEntitiesAsync();

        world.Script.Steps.Clear();
        await world.AdvanceAsync(TimeSpan.FromSeconds(1));

        (await world.Scripted("k").ResultsAsync()).Count.ShouldBe(1);
        (await world["shared"].ItemsAsync()).ShouldBe(["a1", "a2", "b1", "b2"], ignoreOrder: true);

        async Task<int> BranchAsync(Run run, string name)
        {
            await run["shared"].AppendAsync($"{name}1");
            await world.Script.RunAsync($"{name}2", default);
            return await run["shared"].AppendAsync($"{name}2");
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task ParkedMessage_RetriedAfterAWeekAndLaterMessages_DoesNotRepeatItsCall(bool hasSeenTheReply)
    {
        await using var world = await World.StartAsync(options: options => options.MaxAttempts = 1);
        var held = world.Script.Hold("first");
        world.Programs["later"] = async run => $"{await run["wallet"].AppendAsync("later")}";
        world.Programs["first"] = async run =>
        {
            var call = run["wallet"].AppendAsync("first");
            await world.EnteredAsync("first");
            if (hasSeenTheReply)
                held.SetResult();
            await (hasSeenTheReply ? call : Task.CompletedTask);
            throw new HttpRequestException("The provider is down.");
        };
        await world.Scripted("from").TellAsync("k", "first");
        await world.Cluster.WaitForEntitiesAsync();
        held.TrySetResult();
        await world.Scripted("from").TellAsync("k", "later");
        await world.Cluster.WaitForEntitiesAsync();
        await world.AdvanceAsync(Week);
        await world.AdvanceAsync(Week);

        world.Programs["first"] = async run => $"{await run["wallet"].AppendAsync("first")}";
        await world.RetryParkedAsync("k", nameof(Scripted));

        (await world["wallet"].ItemsAsync()).ShouldBe(["first", "later"]);
        (await world.Scripted("k").ResultsAsync()).ShouldBe(["2", "1"]);
        await world.AdvanceAsync(Week);
        await world.AdvanceAsync(Week);
        (await world.ValuesAsync("wallet", ValueKind.Once)).ShouldBeEmpty();
        (await world.ValuesAsync("wallet", ValueKind.Mark)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Timer_WhoseOwnerCrashesAfterItsCall_DoesNotRepeatItAfterALongOutage()
    {
        await using var world = await World.StartAsync(3);
        var wallet = world.KeyAwayFrom("k");
        world.Programs["pay"] = async run =>
        {
            await world.Script.RunAsync("begun", default);
            var paid = await run[wallet].AppendAsync("x");
            await world.Script.RunAsync("paid", default);
            return $"{paid}";
        };
        world.Script.Hold("paid");
        await world.Scripted("k").RunInAsync(TimeSpan.Zero, "pay");
        await world.EnteredAsync("paid");
        world.Script.Steps.Clear();
        var outage = world.Script.Hold("begun");
        await world.Cluster.OwnerOf("k").CrashAsync();
        await world.EnteredAsync("begun", 2);

        var mark = (await world.ValuesAsync(wallet, ValueKind.Mark)).Values.Single();
        world.Clock.Advance(Week);
        await Eventually.Until(async () => (await world.ValuesAsync(wallet, ValueKind.Mark)).Values.SingleOrDefault()?.DueMs != mark.DueMs, "the probe");
        world.Clock.Advance(Week);
        outage.SetResult();
        await world.Cluster.WaitForEntitiesAsync();

        (await world[wallet].ItemsAsync()).ShouldBe(["x"]);
        (await world.Scripted("k").ResultsAsync()).ShouldBe(["1"]);
    }

    [Theory]
    [InlineData("another cluster")]
    [InlineData("")]
    public async Task Call_AfterAnImportWithHigherGenerations_Runs(string cluster)
    {
        await using var world = await World.StartAsync();
        world.Programs["pay"] = async run => $"{await run["wallet"].AppendAsync("x")}";
        await world.Scripted("from").TellAsync("k", "pay");
        await world.Cluster.WaitForEntitiesAsync();
        var (name, stored) = (await world.ValuesAsync("wallet", ValueKind.Once)).Single();
        var receipt = Receipt.Parser.ParseFrom(stored.Bytes);
        receipt.Once.Cluster = cluster;
        receipt.Once.Generation += 1_000_000;
        await world.WriteAsync("wallet", ValueNames.Of(nameof(Probe), ValueKind.Once, name), new(receipt.ToByteArray(), 0));

        await world.Scripted("from").TellAsync("k", "pay");
        await world.Cluster.WaitForEntitiesAsync();

        (await world.Scripted("k").ResultsAsync()).ShouldBe(["1", "2"]);
    }

    [Fact]
    public async Task Journal_LargerThanAValue_IsReplayedWhole_AndDeleted()
    {
        await using var world = await World.StartAsync();
        await world["large"].GrowAsync(200_000);
        world.Programs["copy"] = async run =>
        {
            var length = (await run["large"].ItemsAsync()).Concat(await run["large"].ItemsAsync()).Sum(item => item.Length);
            await run["large"].DrainAsync();
            await world.Script.RunAsync("drained", default);
            return $"{length}";
        };
        world.Script.Fail("drained");
        await world.Scripted("k").RunInAsync(TimeSpan.Zero, "copy");
        await world.Cluster.WaitForEntitiesAsync();

        world.Script.Steps.Clear();
        await world.AdvanceAsync(TimeSpan.FromSeconds(1));

        (await world.Scripted("k").ResultsAsync()).ShouldBe(["400000"]);
        await Eventually.Until(async () => (await world.ValuesAsync("k", ValueKind.Run, nameof(Scripted))).Count == 0, "the deletion of the journal");
    }

    [Fact]
    public async Task Calls_ThatATurnDoesNotAwait_AreStillMade()
    {
        await using var world = await World.StartAsync();
        world.Programs["forget"] = run =>
        {
            _ = Task.WhenAll(run["other"].AppendAsync("x"), run["other"].AppendAsync("x"));
            return Task.FromResult("");
        };

        await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => world.Scripted("k").RunAsync("forget")));

        await Eventually.Until(async () => (await world["other"].ItemsAsync()).Count == 20, "all calls");
        (await world.ValuesAsync("k", ValueKind.Run, nameof(Scripted))).ShouldBeEmpty();
    }

    private static async Task<T> CrashInAsync<T>(World world, string step, Func<Task<T>> start)
    {
        world.Script.Hold(step);
        var call = start();
        await world.EnteredAsync(step);
        world.Script.Steps.Clear();
        await world.Cluster.OwnerOf("k").CrashAsync();
        return await call;
    }
}
