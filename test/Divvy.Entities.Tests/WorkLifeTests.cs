using Divvy.Client.Storage;
using Divvy.Entities.Tests.Fixtures;
using Divvy.StorageFormats;
using Divvy.TestKit;
using Microsoft.Extensions.DependencyInjection;
using Xunit.Abstractions;

namespace Divvy.Entities.Tests;

/// <summary>What becomes of stored work, what it leaves behind, and in which order it runs (E22, E25 and E26).</summary>
[Trait("Category", "Slow")]
public sealed class WorkLifeTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Message_ThatFailsForADay_StoresAsMuchAfterAThousandAttemptsAsAfterTen()
    {
        await using var world = await World.StartAsync(1, options => options.MaxAttempts = int.MaxValue);
        await world["large"].GrowAsync(50_000);
        world.Programs["bill"] = async run =>
        {
            await run["invoices"].AppendAsync("number");
            await run["large"].ItemsAsync();
            return $"{await run["tax"].AppendAsync("tax")}";
        };
        world.Script.Fail("tax");
        await world.Scripted("from").TellAsync("k", "bill");

        await world.AdvanceAsync(1.5 * Minute, times: 9);
        var early = await MeasureAsync();
        await world.AdvanceAsync(1.5 * Minute, times: 990);
        var late = await MeasureAsync();

        output.WriteLine($"{early} bytes after 10 attempts, {late} after 1,000");
        world.Script.RunsOf("tax").ShouldBe(1000);
        late.ShouldBe(early + 1, "only the number of attempts takes one more byte");

        async Task<int> MeasureAsync() => (await world.ExportAsync())
            .Where(value => value.Key.Key == "k" || Bookkeeping.IsWork(value.Key.Name)).Sum(value => value.Value!.Value.Length);
    }

    [Fact]
    public async Task Timer_CancelledWithMorePagesThanATransactionHolds_LeavesNone()
    {
        await using var world = await World.StartAsync();
        await world["large"].GrowAsync(200_000);
        world.Programs["copy"] = async run =>
        {
            await Task.WhenAll(Enumerable.Range(0, 18).Select(_ => run["large"].ItemsAsync()));
            throw new FormatException($"{await run["wallet"].AppendAsync("x")}");
        };
        await world.Scripted("k").RunNowWithHandlerAsync("copy");
        await world.Cluster.WaitForEntitiesAsync();
        (await world.ValuesAsync("k", ValueKind.Run, nameof(Scripted))).Count.ShouldBeGreaterThan(100);

        await world.Scripted("k").CancelAsync();
        await world.Cluster.WaitForEntitiesAsync();

        (await world.ValuesAsync("k", ValueKind.Run, nameof(Scripted))).ShouldBeEmpty();
        (await world.ValuesAsync("k", ValueKind.Cleanup, nameof(Scripted))).ShouldBeEmpty();
    }

    [Fact]
    public async Task Timer_CancelledWithManyParkedOccurrences_RemovesOnlyItsOwn()
    {
        await using var world = await World.StartAsync(options: options => options.MaxAttempts = 1);
        world.Script.Fail("t");
        await world["k"].InAsync("t/other", Minute, "t");
        await world["k"].EveryAsync("t", Minute, MissedOccurrences.FireAll);
        await world.AdvanceAsync(250 * Minute);
        (await world.ValuesAsync("k", ValueKind.Parked)).Count.ShouldBe(251);

        await world["k"].CancelAsync("t");
        world.Script.Steps.Clear();
        await world.RetryParkedAsync("k", nameof(Probe));

        (await world["k"].ItemsAsync()).ShouldBe(["t"]);
        (await world.ValuesAsync("k", ValueKind.Parked)).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(150)]
    public async Task Effects_CancelledWhileParked_ReachTheirFailureHandlers(int count)
    {
        await using var world = await World.StartAsync();
        await Task.WhenAll(Enumerable.Range(0, count).Select(_ => world.Clerk("k").StartUnserializableAsync()));
        await world.Cluster.WaitForEntitiesAsync();
        var parked = (await world.ValuesAsync("k", ValueKind.Parked, nameof(Clerk))).Values.Select(one => Parked.Parser.ParseFrom(one.Bytes));

        await world.Clerk("k").CancelAllAsync([.. parked.Select(one => Guid.Parse(one.Message.Effect.Id))]);
        await world.Cluster.WaitForEntitiesAsync();

        (await world.Clerk("k").NotesAsync()).ShouldBe(Enumerable.Repeat("lost", count));
        (await world.ValuesAsync("k", ValueKind.Parked, nameof(Clerk))).ShouldBeEmpty();
    }

    [Fact]
    public async Task Messages_BeyondTheLimitOfParkedWork_WaitAtTheirSender_AndAreNotLost()
    {
        await using var world = await World.StartAsync(options: options => (options.MaxAttempts, options.MaxParked) = (1, 2));
        world.Script.Fail("x");
        await world["from"].TellAsync("k", "x", "x", "x", "x");
        await world.AdvanceAsync(Minute, times: 3);

        (await world.ValuesAsync("k", ValueKind.Parked)).Count.ShouldBe(2);
        (await world.SearchAsync("Probe/k has reached Divvy:Entities:MaxParked")).ShouldHaveSingleItem();
        world.Script.Steps.Clear();
        await world.RetryParkedAsync("k", nameof(Probe));
        await world.AdvanceAsync(Minute);
        (await world["k"].ItemsAsync()).Count.ShouldBe(4);
    }

    [Fact]
    public async Task Effect_BeyondTheLimitOfParkedWork_IsRejected()
    {
        await using var world = await World.StartAsync(options: options => options.MaxParked = 1);
        await world.Clerk("k").StartUnserializableAsync();
        await world.Cluster.WaitForEntitiesAsync();

        var failure = await Should.ThrowAsync<EntityException>(world.Clerk("k").StartAsync("x"));

        failure.Failure.ShouldBe(EntityFailure.Overloaded);
        failure.Message.ShouldContain("MaxParked");
    }

    [Fact]
    public async Task Message_ThatThisVersionCannotRun_IsParked_AndItsLaterRejectionReachesItsHandler()
    {
        await using var world = await World.StartAsync();
        world.Script.Steps["x"] = _ => throw new DeclinedException("closed", 7);
        await world.WriteAsync("to", nameof(Clerk), new([.. "{}"u8], 0));
        await world.Clerk("k").TellAsync("to", "x");
        await world.AdvanceAsync(61 * Minute, times: 1);
        (await world.Clerk("k").NotesAsync()).ShouldBeEmpty();

        await world.WriteAsync("to", nameof(Clerk), null);
        await world.RetryParkedAsync("to", nameof(Clerk));

        (await world.Clerk("k").NotesAsync()).ShouldBe(["x failed: code 7, 3 attempts, may have run: False"]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Effect_DeclinedAfterAnotherAttempt_MayHaveRun(bool crashes)
    {
        await using var world = await World.StartAsync(3);
        var first = new TaskCompletionSource();
        world.Script.Steps["x"] = token => world.Script.RunsOf("x") == 1 ? first.Task.WaitAsync(token) : throw new DeclinedException("limit", 7);
        await world.Clerk("k").StartAsync("x");
        await world.EnteredAsync("x");

        if (crashes)
            await world.Cluster.OwnerOf("k").CrashAsync();
        else
            first.SetException(new IOException());
        await world.AdvanceAsync(Minute, times: 1);

        (await world.Clerk("k").NotesAsync()).ShouldHaveSingleItem().ShouldMatch("code 7.*may have run: True");
    }

    [Theory]
    [InlineData(ValueLoading.Resident)]
    [InlineData(ValueLoading.OnDemand)]
    public async Task Backlog_LargerThanItsQueue_RunsInTheOrderOfDueTimes_WithoutAnotherScan(ValueLoading loading)
    {
        await using var world = await World.StartAsync(1, options => options.MaxQueuedWork = 20, loading, services =>
            services.AddEffect<Outside>(outside => outside.MaxConcurrency = 1));
        world.Script.Fail("retry");
        await world.Clerk("k").StartAsync("retry");
        await world.Cluster.WaitForEntitiesAsync();
        world.Script.Steps.Clear();
        var held = world.Script.Hold("earlier");
        await Task.WhenAll(Enumerable.Range(0, 15).Select(_ => world.Clerk("k").StartManyAsync("earlier", 80)));
        world.Clock.Advance(TimeSpan.FromSeconds(2));
        await Task.WhenAll(Enumerable.Range(0, 15).Select(_ => world.Clerk("k").StartManyAsync("later", 80)));

        held.SetResult();
        await Eventually.Until(() => world.Attempts.Count == 2402, "all attempts");

        // Those that have left the queue together start in any order. This store has no index for values on demand.
        if (loading == ValueLoading.Resident)
            world.Attempts.ToList().FindLastIndex(attempt => attempt.Step == "retry").ShouldBeInRange(1000, 1800);
    }
}
