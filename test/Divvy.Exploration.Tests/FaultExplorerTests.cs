using Divvy.Exploration.Theater;
using Divvy.Testing;
using Divvy.TestKit;

namespace Divvy.Exploration.Tests;

[Collection(nameof(Theater))]
public sealed class FaultExplorerTests
{
    [Fact]
    public async Task OneCall_GetsACrashOnEachSideOfItsCommit_AndAMove()
    {
        var result = await FaultExplorer.RunAsync(TakeSeatAsync);

        result.Runs.ShouldBe(["crash-before Show.Take#1", "crash-after Show.Take#1", "move Show.Take#1"]);
        result.MissedFaults.ShouldBe(0);
    }

    [Fact]
    public async Task Request_ThatWaitsForItsOutcome_GetsItThroughEveryFault()
    {
        var result = await FaultExplorer.RunAsync(async run =>
        {
            var outside = await run.StartTheaterAsync();
            var status = await run.PostAsync("/bookings/one", new BookingState { Address = "ann@example.com", Seats = 2 });
            await run.SettleAsync();
            (status, outside.Charged).ShouldBeOneOf(("paid", 200), ("failed", 0));
        });

        result.Runs.ShouldContain("timeout Providers.Charge#1");
        result.Runs.ShouldContain("crash-after Booking.Place#1");
        result.MissedFaults.ShouldBe(0);
    }

    [Theory]
    [InlineData("crash-before", false)]
    [InlineData("crash-after", true)]
    [InlineData("move", true)]
    [InlineData("timeout", true)]
    [InlineData("outage", false)]
    public async Task FaultAtAnEffect_RunsItAgain_OnlyIfItHasRun(string kind, bool chargesTwice)
    {
        var failure = await Record.ExceptionAsync(
            () => FaultExplorer.RunAsync(Scenarios.For(Mistake.ChargeWithoutId), new() { Replay = $"{kind} Providers.Charge#1" }));

        if (chargesTwice)
            failure.ShouldBeOfType<ExplorationException>().Message.ShouldContain("(paid, 2, 400, 1)");
        else
            failure.ShouldBeNull();
    }

    [Fact]
    public async Task CrashAtAnEffect_ComesAfterTheRequestThatHasCausedIt()
    {
        var result = await FaultExplorer.RunAsync(ScenarioAsync, new() { Replay = "crash-before Providers.Charge#1" });

        result.MissedFaults.ShouldBe(0);

        static async Task ScenarioAsync(ScenarioRun run)
        {
            // This mistake shows only if the request runs twice. The delay stands for a handler that is slower than its effect.
            var outside = await run.StartTheaterAsync(Mistake.RandomKeyInHandler);
            outside.AfterBooking = () => Task.Delay(200);
            await run.PostAsync("/bookings", new BookingState { Seats = 2 });
            await run.SettleAsync();
        }
    }

    [Fact]
    public async Task Request_ThatWaitsForItsEffect_IsExplored()
    {
        var result = await FaultExplorer.RunAsync(ScenarioAsync, new() { Replay = "crash-before Providers.Charge#1" });

        result.MissedFaults.ShouldBe(0);

        static async Task ScenarioAsync(ScenarioRun run)
        {
            var outside = await run.StartTheaterAsync();
            outside.AfterBooking = () => Eventually.Until(() => outside.Charged > 0, "the payment");
            await run.PostAsync("/bookings", new BookingState { Seats = 2 });
            await run.SettleAsync();
            outside.Charged.ShouldBe(200);
        }
    }

    [Fact]
    public async Task StaticField_ThatChanges_IsNamed_UnlessItIsIgnored()
    {
        var scenario = Scenarios.For(Mistake.StateInStaticField);

        (await FailureOfAsync(scenario)).ShouldContain("The static field Booking.sharedAddresses has changed");
        await FaultExplorer.RunAsync(scenario, new() { IgnoredStatics = { "Booking.sharedAddresses" }, Replay = "repeat request#1" });
    }

    [Fact]
    public async Task Scenario_ThatIsWrittenWrongly_IsToldHow()
    {
        var runs = 0;

        (await FailureOfAsync(run => run.SettleAsync())).ShouldContain("must first await run.StartAsync");
        (await FailureOfAsync(run => run.StartTheaterAsync())).ShouldContain("must await run.SettleAsync()");
        (await FailureOfAsync(async run =>
        {
            await run.StartTheaterAsync();
            await run.SettleAsync();
        })).ShouldContain("Its first run had 0");
        (await FailureOfAsync(async run =>
        {
            await TakeSeatAsync(run);
            (++runs).ShouldBe(1);
        })).ShouldContain("Create its fakes inside the scenario");
    }

    [Fact]
    public async Task KeyedRequest_ThatCanNeverSucceed_FailsEvenIfTheScenarioIgnoresIt()
    {
        var failure = await FailureOfAsync(async run =>
        {
            await run.StartTheaterAsync(Mistake.RandomKeyInHandler);
            await Record.ExceptionAsync(() => run.PostAsync("/bookings", new BookingState()));
            await run.SettleAsync();
        }, "crash-after Booking.Place#1");

        failure.ShouldContain("Every attempt of request#1 gets the status 504");
    }

    [Fact]
    public async Task Work_ThatKeepsFailingAfterAFault_FailsEvenIfTheScenarioIgnoresIt()
    {
        var failure = await FailureOfAsync(
            run => Record.ExceptionAsync(() => Scenarios.BookAsync(run, Mistake.StateInSingleton)), "crash-before Booking.Paid#1");

        failure.ShouldContain("still fails at the end of the run");
    }

    [Fact]
    public async Task Replay_OfAStepThatIsGone_DoesNotPass()
    {
        var failure = await Should.ThrowAsync<ArgumentException>(FaultExplorer.RunAsync(TakeSeatAsync, new() { Replay = "move Show.Sell#1" }));

        failure.Message.ShouldEndWith("fits no step of the run. It had Show.Take#1.");
    }

    private static async Task TakeSeatAsync(ScenarioRun run)
    {
        await run.StartTheaterAsync();
        await run.Entities.Get<Show>("hamlet").TakeAsync(1);
        await run.SettleAsync();
        (await run.Entities.Get<Show>("hamlet").TakenAsync()).ShouldBe(1);
    }

    private static async Task<string> FailureOfAsync(Func<ScenarioRun, Task> scenario, string? replay = null) =>
        (await Should.ThrowAsync<ExplorationException>(FaultExplorer.RunAsync(scenario, new() { Replay = replay }))).Message;
}
