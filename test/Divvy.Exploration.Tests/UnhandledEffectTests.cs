using Divvy.Exploration.Theater;
using Divvy.Testing;

namespace Divvy.Exploration.Tests;

[Collection(nameof(Theater))]
[Trait("Category", "Slow")]
public sealed class UnhandledEffectTests
{
    [Fact]
    public async Task SagaWithoutCompensation_PassesByDefault_AndIsFoundOnRequest()
    {
        var scenario = Scenarios.For(Mistake.NoFailureHandler);

        await FaultExplorer.RunAsync(scenario);
        var found = await Should.ThrowAsync<ExplorationException>(FaultExplorer.RunAsync(scenario, new() { FailUnhandledEffects = true }));

        found.Replay.ShouldBe("final-timeout Providers.Charge#1");
        found.Message.ShouldContain("(placed, 2, 200, 0)");
        found.Message.ShouldContain("Providers.Charge is parked. Give it a failure handler");
        await Should.ThrowAsync<ExplorationException>(FaultExplorer.RunAsync(scenario, new() { Replay = found.Replay }));
    }

    [Fact]
    public async Task SagaWithCompensation_Passes_IfItNamesWhatIsLeftToAnOperator()
    {
        ExplorationOptions options = new() { FailUnhandledEffects = true, ParkableEffects = { "Providers.Mail", "Providers.Refund" }, Combinations = 10 };

        var result = await FaultExplorer.RunAsync(Scenarios.For(Mistake.None), options);

        result.Runs.ShouldContain("outage Providers.Charge#1");
        result.Runs.ShouldNotContain("outage Providers.Mail#1");
    }

    [Fact]
    public async Task ParkedEffect_ThatTheInvariantDoesNotNeed_FailsNoRun()
    {
        var result = await FaultExplorer.RunAsync(ScenarioAsync, new() { Replay = "outage Providers.Mail#1" });

        result.MissedFaults.ShouldBe(0);

        static async Task ScenarioAsync(ScenarioRun run)
        {
            var outside = await run.StartTheaterAsync();
            await run.Entities.Get<Booking>("1").PlaceAsync("ann@example.com", 2);
            await run.SettleAsync();
            outside.Charged.ShouldBe(200);
        }
    }

    [Theory]
    [InlineData("Providers.Mail", false)]
    [InlineData("Providers", false)]
    [InlineData("Provider", true)]
    [InlineData("Providers.Charge", true)]
    public void ParkableEffects_NameAMethodOrAClass(string name, bool failsForGood)
    {
        var step = new Step("Providers.Mail", "", [FaultKind.Outage]) { IsUnhandled = true };

        var limited = ParkingPolicy.Limit(step, new() { FailUnhandledEffects = true, ParkableEffects = { name } });

        limited.Faults.Contains(FaultKind.Outage).ShouldBe(failsForGood);
    }
}
