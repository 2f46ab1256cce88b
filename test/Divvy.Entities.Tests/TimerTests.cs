using Divvy.Client.Storage;
using Divvy.Entities.Tests.Fixtures;
using Divvy.StorageFormats;
using Divvy.TestKit;
using Divvy.TestKit.Databases;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

public sealed class TimerTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(ValueLoading.Resident)]
    [InlineData(ValueLoading.OnDemand)]
    public async Task Timer_ThroughACrash_FiresOnceAndNeverEarly(ValueLoading loading)
    {
        await using var world = await World.StartAsync(loading: loading);
        await FireThroughACrashAsync(world, timers: 20);
    }

    [InstalledFact("initdb")]
    [Trait("Category", "Slow")]
    public async Task Timers_OnPostgreSql_FireOnceAndNeverEarly()
    {
        await using var postgres = new Postgres();
        await postgres.InitializeAsync();
        await using var world = await World.StartAsync(loading: ValueLoading.OnDemand, database: postgres.Connection);
        await FireThroughACrashAsync(world, timers: 5000);
    }

    [Theory]
    [InlineData("cancelled", "replaced")]
    [InlineData("replaced", "cancelled")]
    public async Task Timer_CancelledOrReplacedWhileItsFiringWaits_DoesNotFire(string queued, string behind)
    {
        await using var world = await World.StartAsync(1);
        await world["k"].InAsync(queued, 0.5 * Hour, queued);
        await world["k"].InAsync(behind, Hour, behind);
        var held = world.Script.Hold("slow");
        Task[] calls = [world["k"].CancelAsync("cancelled", "slow"), world["k"].InAsync("replaced", Hour, "later")];
        await world.EnteredAsync("slow");

        world.Clock.Advance(Hour);
        var shard = (EntityShard)world.ShardsOf("k").Require(Core.Keys.KeyHash.Of("k")).Worker!;
        await Eventually.Until(() => shard.Turns.Activations.WaitingCount == 2, "a firing in the queue");
        held.SetResult();
        await Task.WhenAll(calls);
        await world.Cluster.WaitForEntitiesAsync();

        (await world["k"].ItemsAsync()).ShouldBeEmpty();
        await world.AdvanceAsync(Hour);
        (await world["k"].ItemsAsync()).ShouldBe(["later"]);
    }

    [Theory]
    [InlineData(MissedOccurrences.FireOnce, 1)]
    [InlineData(MissedOccurrences.FireAll, 3)]
    [InlineData(MissedOccurrences.Skip, 0)]
    public async Task RecurringTimer_AfterAnOutage_FiresAsChosenAndKeepsItsPhase(MissedOccurrences missed, int fired)
    {
        await using var world = await World.StartAsync(1);
        await world["k"].EveryAsync("tick", Hour, missed);

        await world.AdvanceAsync(3.5 * Hour);
        (await world["k"].ItemsAsync()).Count.ShouldBe(fired);
        await world.AdvanceAsync(0.5 * Hour);

        (await world["k"].ItemsAsync()).Count.ShouldBe(fired + 1);
    }

    [Fact]
    public async Task Timers_OfOneEntity_AfterAnOutage_FireInTheOrderOfTheirTimes()
    {
        await using var world = await World.StartAsync(1);
        await world["k"].EveryAsync("bill", Hour, MissedOccurrences.FireAll);
        await world["k"].InAsync("end", 3.5 * Hour, "end");
        await world["k"].InAsync("remind", 2.5 * Hour, "remind");

        await world.AdvanceAsync(4.5 * Hour);

        (await world["k"].ItemsAsync()).ShouldBe(["bill", "bill", "remind", "bill", "end", "bill"]);
    }

    [Theory]
    [InlineData("Probe.Gone", 0)]
    [InlineData("Probe.Other", 1)]
    public async Task RecurringTimer_OfAMissingMethod_IsParked_AndEndsIfThatWasDropped(string dropped, int timers)
    {
        await using var world = await World.StartAsync(
            1, options => options.MaxAttempts = 1, more: services => services.AddShardStore(World.Space, store => store.Drop(dropped)));
        await world["k"].EveryAsync("tick", Hour);
        var (name, stored) = (await world.ValuesAsync("k", ValueKind.Timer)).Single();
        var timer = StoredTimer.Parser.ParseFrom(stored.Bytes);
        timer.Message.Invocation.Method = "Gone";
        await world.WriteAsync("k", ValueNames.Of(nameof(Probe), ValueKind.Timer, name), StoredValue.Due(timer.ToByteArray(), stored.TimeMs));

        await world.AdvanceAsync(Hour);

        (await world.ValuesAsync("k", ValueKind.Parked)).Count.ShouldBe(1);
        (await world.ValuesAsync("k", ValueKind.Timer)).Count.ShouldBe(timers);
    }

    [Theory]
    [InlineData(false, 4)]
    [InlineData(true, 1)]
    public async Task RecurringTimer_OfADroppedMethod_ContinuesWithItsRetry_UnlessItWasSetAgain(bool isSetAgain, int ticks)
    {
        await using var world = await World.StartAsync(
            1, options => options.MaxAttempts = 1, more: services => services.AddShardStore(World.Space, store => store.Drop("Probe.Gone")));
        await world["k"].EveryAsync("tick", Hour, MissedOccurrences.FireAll);
        var (name, stored) = (await world.ValuesAsync("k", ValueKind.Timer)).Single();
        var timer = StoredTimer.Parser.ParseFrom(stored.Bytes);
        var method = timer.Message.Invocation.Method;
        timer.Message.Invocation.Method = "Gone";
        await world.WriteAsync("k", ValueNames.Of(nameof(Probe), ValueKind.Timer, name), StoredValue.Due(timer.ToByteArray(), stored.TimeMs));
        await world.AdvanceAsync(3 * Hour);

        await world.RetryParkedAsync("k", nameof(Probe));
        (await world.ValuesAsync("k", ValueKind.Timer)).ShouldBeEmpty();
        // As after a rollback, the method exists again.
        var (id, value) = (await world.ValuesAsync("k", ValueKind.Parked)).Single();
        var parked = Parked.Parser.ParseFrom(value.Bytes);
        parked.Message.Invocation.Method = method;
        await world.WriteAsync("k", ValueNames.Of(nameof(Probe), ValueKind.Parked, id), new(parked.ToByteArray(), 0));
        if (isSetAgain)
            await world["k"].InAsync("tick", 10 * Hour, "later");
        await world.RetryParkedAsync("k", nameof(Probe));
        await world.AdvanceAsync(Hour);

        parked.Origin.ShouldEndWith("and later");
        (await world["k"].ItemsAsync()).ShouldBe(Enumerable.Repeat("tick", ticks));
    }

    [Fact]
    public async Task RecurringTimer_ThatKeepsFailing_IsParkedAndGoesOn()
    {
        await using var world = await World.StartAsync(1, options => options.MaxAttempts = 2);
        world.Script.Fail("tick");
        await world["k"].EveryAsync("tick", Hour);

        await world.AdvanceAsync(Hour);
        (world.Script.RunsOf("tick"), (await world.ValuesAsync("k", ValueKind.Parked)).Count).ShouldBe((1, 0));
        await world.AdvanceAsync(TimeSpan.FromSeconds(1));
        (world.Script.RunsOf("tick"), (await world.ValuesAsync("k", ValueKind.Parked)).Count).ShouldBe((2, 1));
        world.Script.Steps.Clear();
        await world.AdvanceAsync(Hour);

        (await world["k"].ItemsAsync()).ShouldBe(["tick"]);
    }

    [Fact]
    public async Task Occurrences_ThatFail_AreEachParked_AndKeepTheirDueTimes()
    {
        await using var world = await World.StartAsync(1, options => options.MaxAttempts = 1);
        var start = world.Clock.GetUtcNow();
        world.Programs["pay"] = _ => throw new HttpRequestException("The provider is down.");
        await world.Scripted("k").RunEveryAsync(Hour, "pay");
        await world.AdvanceAsync(3.5 * Hour);
        world.Programs["pay"] = run => Task.FromResult($"{(run.DueAt - start)?.TotalHours}");

        await world.RetryParkedAsync("k", nameof(Scripted));

        (await world.Scripted("k").ResultsAsync()).ShouldBe(["1", "2", "3"], ignoreOrder: true);
        (await world.Scripted("k").RunAsync("pay")).ShouldBe("");
    }

    [Fact]
    public async Task Timer_WithAnInfiniteDelay_NeverFires_AndReplacesTheOneOfItsName()
    {
        await using var world = await World.StartAsync(1);
        await world["k"].InAsync("timer", Hour, "replaced");

        await world["k"].InAsync("timer", Timeout.InfiniteTimeSpan, "never");
        await world.AdvanceAsync(2 * Hour);

        (await world["k"].ItemsAsync()).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(ValueLoading.Resident)]
    [InlineData(ValueLoading.OnDemand)]
    public async Task IntervalTimer_WhenTheClockIsSetBack_KeepsItsInterval_AndOtherTimersTheirTimes(ValueLoading loading)
    {
        await using var world = await World.StartAsync(1, loading: loading);
        var minute = TimeSpan.FromMinutes(1);
        world.Programs["tick"] = run => Task.FromResult($"{run.TurnId}");
        await world.Scripted("k").RunEveryAsync(minute, "tick");
        await world["k"].InAsync("once", 2 * minute, "once");
        await world.AdvanceAsync(minute);

        world.Clock.SetBack(5 * minute);
        await world.Cluster.WaitForEntitiesAsync();
        for (var passed = 0; passed < 6; passed++)
            await world.AdvanceAsync(minute);

        (await world.Scripted("k").ResultsAsync()).Distinct().Count().ShouldBe(7);
        (await world["k"].ItemsAsync()).ShouldBe(["once"]);
    }

    [Fact]
    public async Task Timers_OfOneSlowEntity_LeaveRoomForOthersInItsShard()
    {
        await using var world = await World.StartAsync(1);
        var held = world.Script.Hold("slow");
        await Task.WhenAll(Enumerable.Range(0, 200).Select(timer => world["k"].InAsync($"{timer}", Hour, "slow")));
        await Task.WhenAll(Enumerable.Range(0, 40).Select(key => world[$"key-{key}"].InAsync("timer", 2 * Hour, "quick")));

        world.Clock.Advance(2 * Hour);
        await world.EnteredAsync("quick", 40);
        await world.EnteredAsync("slow");

        world.Script.RunsOf("slow").ShouldBe(1);
        held.SetResult();
        await world.Cluster.WaitForEntitiesAsync();
        world.Script.RunsOf("slow").ShouldBe(200);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task RecurringTimers_MoreThanAScanQueues_AllFire()
    {
        const int Timers = 13_000;
        await using var world = await World.StartAsync(1);
        var shard = world.ShardsOf("k").Require(Core.Keys.KeyHash.Of("k")).Shard.Range;
        foreach (var keys in Enumerable.Range(0, 100 * Timers).Select(key => $"{key}").Where(key => shard.Contains(Core.Keys.KeyHash.Of(key))).Take(Timers).Chunk(500))
            await Task.WhenAll(keys.Select(key => world[key].EveryAsync("tick", TimeSpan.FromSeconds(15))));
        await world["k"].InAsync("timer", Hour, "late");

        await world.AdvanceAsync(TimeSpan.FromSeconds(15));
        await world.AdvanceAsync(Hour);

        (world.Script.RunsOf("tick"), world.Script.RunsOf("late")).ShouldBe((2 * Timers, 1));
    }

    [Fact]
    public async Task Job_RunsOnceInTheCluster_AndFollowsEachVersion()
    {
        string? version = "old";
        await using var world = await World.StartAsync(3, more: services =>
        {
            if (version is { } own)
                services.AddEntityJob<Probe>("job", Recurrence.Cron("0 * * * *"), probe => probe.Append(own));
        });

        foreach (var next in new[] { "new", null, null })
        {
            await world.Cluster.WaitForEntitiesAsync();
            await world.AdvanceAsync(Hour);
            version = next;
            await world.Cluster.MoveAsync("job", await world.Cluster.AddInstanceAsync());
        }

        (await world["job"].ItemsAsync()).ShouldBe(["old", "new"]);
        (await world.ValuesAsync("job", ValueKind.Timer)).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("30 2 * * *", "2026-03-28T12:00Z", "2026-03-29T01:00Z", "2026-03-30T00:30Z")]
    [InlineData("30 2 * * *", "2026-10-24T12:00Z", "2026-10-25T00:30Z", "2026-10-26T01:30Z")]
    [InlineData(" 15  0 9 * * MON ", "2026-01-01T00:00Z", "2026-01-05T08:00:15Z", "2026-01-12T08:00:15Z")]
    public void Cron_AtAClockChange_OccursOnce(string expression, DateTimeOffset now, DateTimeOffset first, DateTimeOffset second)
    {
        var schedule = Recurrence.Cron(expression, "Europe/Berlin").Schedule;

        TimerPolicy.First(schedule, now).ShouldBe(first);
        TimerPolicy.Next(new() { Schedule = schedule, DueTicks = first.UtcTicks, Message = new() }, first).ShouldBe(second);
    }

    [Theory]
    [InlineData(MissedOccurrences.Skip)]
    [InlineData(MissedOccurrences.FireOnce)]
    public void NextOccurrence_AfterTheClockWasSetBack_IsNoEarlierOne(MissedOccurrences missed)
    {
        var due = new DateTimeOffset(2030, 1, 1, 12, 0, 0, TimeSpan.Zero);
        foreach (var hourly in new[] { Recurrence.Cron("0 * * * *", "UTC", missed), Recurrence.Every(TimeSpan.FromHours(1), missed) })
        {
            TimerPolicy.Next(new() { Schedule = hourly.Schedule, DueTicks = due.UtcTicks, Message = new() }, due.AddMinutes(-90))
                .ShouldBe(due.AddHours(1));
        }
    }

    [Theory]
    [InlineData("61 * * * *", "UTC", "Minutes")]
    [InlineData("0 0 30 2 *", "UTC", "never occurs")]
    [InlineData("0 0 * * *", "Mars/Olympus", "Mars/Olympus")]
    public void Cron_Invalid_NamesTheCause(string expression, string zone, string cause) =>
        Should.Throw<ArgumentException>(() => Recurrence.Cron(expression, zone)).Message.ShouldContain(cause);

    private static async Task FireThroughACrashAsync(World world, int timers)
    {
        string[] keys = [.. Enumerable.Range(0, timers).Select(number => $"key-{number}")];
        await Parallel.ForEachAsync(keys, new ParallelOptions { MaxDegreeOfParallelism = 200 }, async (key, token) =>
            await world[key].InAsync("timer", Hour + TimeSpan.FromTicks(1), "x", token));
        await world.Cluster.Instances[0].CrashAsync();

        await world.AdvanceAsync(Hour);
        world.Script.RunsOf("x").ShouldBe(0);
        await world.AdvanceAsync(TimeSpan.FromMilliseconds(1));
        world.Script.RunsOf("x").ShouldBe(timers);
        await world.AdvanceAsync(Hour);

        world.Script.RunsOf("x").ShouldBe(timers);
        (await world[keys[0]].ItemsAsync()).ShouldBe(["x"]);
    }
}
