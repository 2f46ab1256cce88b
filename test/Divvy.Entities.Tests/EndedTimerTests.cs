using Divvy.Entities.Tests.Fixtures;
using Divvy.StorageFormats;

namespace Divvy.Entities.Tests;

/// <summary>Ending a timer loses no occurrence that is half done (E33), and none of a schedule that is due (E34).</summary>
[Trait("Category", "Slow")]
public sealed class EndedTimerTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData("replace")]
    [InlineData("cancel")]
    [InlineData("delete")]
    public async Task HalfDoneOccurrence_WithAHandler_ReachesIt(string end)
    {
        await using var world = await World.StartAsync();

        await EndHalfDoneAsync(world, end, hasHandler: true);

        (await world["told"].ItemsAsync()).ShouldBe(["True True"]);
        (await world.ValuesAsync("k", ValueKind.Run, nameof(Biller))).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("replace")]
    [InlineData("cancel")]
    [InlineData("delete")]
    public async Task HalfDoneOccurrence_WithoutAHandler_IsParkedUntilAnOperatorFinishesIt(string end)
    {
        await using var world = await World.StartAsync();
        await EndHalfDoneAsync(world, end, hasHandler: false);
        (await world.ValuesAsync("k", ValueKind.Timer, nameof(Biller))).Count.ShouldBe(end == "replace" ? 1 : 0);

        await world.RetryParkedAsync("k", nameof(Biller));

        (await world.Biller("k").ItemsAsync()).ShouldBe(end == "delete" ? [] : ["paid"]);
        world.Script.RunsOf("paid").ShouldBe(2);
        (await world["wallet"].ItemsAsync()).ShouldBe(["pay"]);
        (await world.ValuesAsync("k", ValueKind.Run, nameof(Biller))).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(10, false)]
    [InlineData(10, true)]
    public async Task HalfDoneOccurrence_ThatRenewsItsTimerInAnOperatorsRetry_DoesNotUndoItsEnd(int attempts, bool isDeleted)
    {
        await using var world = await World.StartAsync(options: options => options.MaxAttempts = attempts);
        var entity = world.Biller("k");
        world.Script.Fail("paid");
        await entity.StartRenewingAsync();
        await world.Cluster.WaitForEntitiesAsync();
        await (isDeleted ? entity.DeleteAsync() : entity.CancelAsync());
        await world.RetryParkedAsync("k", nameof(Biller));
        world.Script.Steps.Clear();

        await world.RetryParkedAsync("k", nameof(Biller));

        (await entity.ItemsAsync()).ShouldBe(isDeleted ? [] : ["paid"]);
        (await world.ValuesAsync("k", ValueKind.Timer, nameof(Biller))).ShouldBeEmpty();
        (await world.ValuesAsync("k", ValueKind.Parked, nameof(Biller))).ShouldBeEmpty();
        (await world["wallet"].ItemsAsync()).ShouldBe(["pay"]);
    }

    [Fact]
    public async Task HalfDoneOccurrence_WhoseScheduleIsSetAgain_Continues()
    {
        await using var world = await World.StartAsync();
        world.Script.Fail("paid");
        await world.Biller("k").PayEveryAsync(Hour, MissedOccurrences.FireOnce);
        await world.AdvanceAsync(Hour);
        world.Script.Steps.Clear();

        await world.Biller("k").PayEveryAsync(Hour, MissedOccurrences.FireOnce);
        await world.AdvanceAsync(TimeSpan.FromMinutes(1));

        (await world.Biller("k").ItemsAsync()).ShouldBe(["paid"]);
        (await world["wallet"].ItemsAsync()).ShouldBe(["pay"]);
    }

    [Fact]
    public async Task InterruptedOccurrence_IsNotSkipped()
    {
        await using var world = await World.StartAsync(3);
        world.Script.Hold("paid");
        await world.Biller("k").PayEveryAsync(Hour, MissedOccurrences.Skip);
        world.Clock.Advance(Hour);
        await world.EnteredAsync("paid");
        world.Clock.Advance(Hour / 2);
        world.Script.Steps.Clear();

        await world.Cluster.OwnerOf("k").CrashAsync();

        (await world.Biller("k").ItemsAsync()).ShouldBe(["paid"]);
    }

    [Theory]
    [InlineData("basic", 1, "basic,basic,basic,basic,basic")]
    [InlineData("gold", 1, "basic,basic,basic,gold,gold")]
    [InlineData("gold", 2, "basic,basic,basic,gold")]
    [InlineData("once", 0, "basic,basic,basic,once")]
    public async Task Schedule_SetAgainWhileOccurrencesAreDue_LosesNone(string plan, int hours, string bills)
    {
        await using var world = await World.StartAsync();
        await world.Biller("k").SubscribeAsync("basic", 1);

        await SubscribeAfterThreeHoursAsync(world, plan, hours);
        await world.AdvanceAsync(2 * Hour);

        string.Join(',', await world.Biller("k").ItemsAsync()).ShouldBe(bills);
    }

    [Fact]
    public async Task Method_ThatRenewsItsOwnSchedule_LosesNoMissedOccurrence()
    {
        await using var world = await World.StartAsync();
        await world.Biller("k").SubscribeWithRenewalAsync("basic");

        await world.AdvanceAsync(3 * Hour);

        (await world.Biller("k").ItemsAsync()).ShouldBe(["basic 1", "basic 2", "basic 3"]);
    }

    [Fact]
    public async Task DueOccurrence_OfAReplacedSchedule_DoesNotRenewIt()
    {
        await using var world = await World.StartAsync();
        await world.Biller("k").SubscribeWithRenewalAsync("basic");

        await SubscribeAfterThreeHoursAsync(world, "gold", 2);
        await world.AdvanceAsync(2 * Hour);

        (await world.Biller("k").ItemsAsync()).ShouldBe(["basic 1", "basic 1", "basic 1", "gold"]);
    }

    [Fact]
    public async Task DueOccurrence_OfAReplacedSchedule_CanCancelIt()
    {
        await using var world = await World.StartAsync();
        await world.Biller("k").SubscribeAsync("last", 1);

        await SubscribeAfterThreeHoursAsync(world, "gold", 1);
        await world.AdvanceAsync(2 * Hour);

        (await world.Biller("k").ItemsAsync()).ShouldBe(["last"]);
    }

    [Theory]
    [InlineData("", "basic,silver,gold")]
    [InlineData("cancel", "")]
    [InlineData("delete", "")]
    public async Task Occurrence_ThatIsRetriedAfterItsScheduleWasReplaced_ComesFirst_UnlessTheTimerEnds(string end, string bills)
    {
        await using var world = await World.StartAsync();
        var entity = world.Biller("k");
        world.Script.Fail("basic");
        await entity.SubscribeAsync("basic", 1);
        await world.AdvanceAsync(Hour);
        await entity.SubscribeAsync("silver", 1);
        await world.AdvanceAsync(Hour);
        await entity.SubscribeAsync("gold", 1);

        await (end == "cancel" ? entity.CancelAsync() : end == "delete" ? entity.DeleteAsync() : Task.CompletedTask);
        world.Script.Steps.Clear();
        await world.AdvanceAsync(Hour);

        string.Join(',', await entity.ItemsAsync()).ShouldBe(bills);
    }

    private static async Task SubscribeAfterThreeHoursAsync(World world, string plan, int hours)
    {
        var held = world.Script.Hold("subscribing");
        var call = world.Biller("k").SubscribeSlowlyAsync(plan, hours);
        await world.EnteredAsync("subscribing");
        world.Clock.Advance(3 * Hour);
        held.SetResult();
        await call;
        await world.Cluster.WaitForEntitiesAsync();
    }

    private static async Task EndHalfDoneAsync(World world, string end, bool hasHandler)
    {
        var entity = world.Biller("k");
        world.Script.Fail("paid");
        await entity.PayInAsync(TimeSpan.Zero, hasHandler);
        await world.Cluster.WaitForEntitiesAsync();
        world.Script.Steps.Clear();
        await (end == "replace" ? entity.PayInAsync(Hour, hasHandler) : end == "cancel" ? entity.CancelAsync() : entity.DeleteAsync());
        await world.Cluster.WaitForEntitiesAsync();
    }
}
