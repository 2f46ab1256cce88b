using System.Text.RegularExpressions;
using Divvy.Exploration.Theater;
using Divvy.Testing;
using Divvy.TestKit;
using Xunit.Abstractions;

namespace Divvy.Exploration.Tests;

/// <summary>One mistake changes a static field, which every other exploration of the theater would notice.</summary>
[Collection(nameof(Theater))]
[Trait("Category", "Slow")]
public sealed class PlantedMistakeTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(Mistake.ChargeWithoutId)]
    [InlineData(Mistake.RandomKeyInHandler)]
    [InlineData(Mistake.MissingRefund)]
    [InlineData(Mistake.MailInTurn)]
    [InlineData(Mistake.SeatsNotReleased)]
    [InlineData(Mistake.StateInSingleton)]
    [InlineData(Mistake.RefundWithoutId)]
    [InlineData(Mistake.EndpointWithoutKey)]
    [InlineData(Mistake.TimeInCall)]
    [InlineData(Mistake.ProviderInHandler)]
    [InlineData(Mistake.WebhookCountsTwice, "crash-after Membership.Confirm#1")]
    [InlineData(Mistake.WebhookSeenBeforeCommit, "crash-before Membership.Confirm#1")]
    [InlineData(Mistake.WebhookAcknowledgedEarly, "crash-before Membership.Confirm#1")]
    [InlineData(Mistake.ResultOverwritesWebhook, "early Bank.Debit:callback#1")]
    [InlineData(Mistake.StatusIgnored, "unavailable Bank.Debit:http#1")]
    [InlineData(Mistake.RetryWithNewKey, "lost-response Bank.Debit:http#1")]
    [InlineData(Mistake.SecondWriteSkipped, "crash-before Invoicing.Write:write#2")]
    [InlineData(Mistake.UndoInCatch, "crash-before Invoicing.WriteOrUndo:write#2")]
    public async Task Mistake_IsFound_WithItsPlace_AndReplays(Mistake mistake, string? fault = null)
    {
        var scenario = Scenarios.For(mistake);

        var found = await Should.ThrowAsync<ExplorationException>(FaultExplorer.RunAsync(scenario, new() { Combinations = 300 }));
        output.WriteLine(found.Message);
        var again = await Should.ThrowAsync<ExplorationException>(FaultExplorer.RunAsync(scenario, new() { Replay = found.Replay }));

        again.Replay.ShouldBe(found.Replay);
        fault?.ShouldBe(found.Replay);
        found.Replay.Split(';').Length.ShouldBe(mistake == Mistake.RefundWithoutId ? 2 : 1);
        var places = Regex.Matches(found.Message, @"(\w+\.cs):line (\d+)");
        places.SelectMany(LinesFrom).ShouldContain(line => line.EndsWith($"// {mistake}"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task CorrectVersion_Passes(bool books)
    {
        var combinations = RunLength.Pick(20, 1000);

        var result = await FaultExplorer.RunAsync(
            run => books ? Scenarios.BookAsync(run, Mistake.None) : Scenarios.GiveAsync(run, Mistake.None),
            new() { Combinations = combinations, Seed = 1 });

        output.WriteLine($"{result}");
        result.Runs.Count(line => line.Contains(';')).ShouldBe(combinations);
        result.Runs.ShouldContain(books ? "move Providers.Mail#1" : "crash-after Wallet.Add@bob#1");
    }

    /// <summary>The shard returns if the request and the booking share it, so one run is not enough.</summary>
    [Theory]
    [InlineData("move Booking.Place#1; crash-after request:response#1")]
    [InlineData("move request:journal#1; crash-after Booking.Paid#1")]
    public async Task CorrectVersion_WhoseShardReturnsToItsFormerOwner_RunsItsEffects(string faults)
    {
        for (var round = 0; round < 6; round++)
        {
            var result = await FaultExplorer.RunAsync(run => Scenarios.BookAsync(run, Mistake.None), new() { Replay = faults });

            result.MissedFaults.ShouldBe(0);
        }
    }

    [Theory]
    [InlineData("direct")]
    [InlineData("inbox")]
    [InlineData("strict")]
    public async Task CorrectVersion_WithAWebhook_Passes(string endpoint)
    {
        var result = await FaultExplorer.RunAsync(
            run => Scenarios.JoinAsync(run, Mistake.None, endpoint), new() { Combinations = RunLength.Pick(10, 300), Seed = 1 });

        output.WriteLine($"{result}");
        string[] expected = ["early Bank.Debit:callback#1", "repeat webhook#1", "error Bank.Debit:http#1", "crash-after Bank.Debit:http#1"];
        expected.ShouldBeSubsetOf(result.Runs);
    }

    [Fact]
    public async Task CorrectVersion_WithTwoWrites_Passes()
    {
        var result = await FaultExplorer.RunAsync(run => Scenarios.BillAsync(run, Mistake.None));

        result.Runs.ShouldContain("error Invoicing.Write:write#2");
        result.MissedFaults.ShouldBe(0);
    }

    [Fact]
    public async Task ShardStore_BehindAKeyedRequest_CountsOnce()
    {
        var result = await FaultExplorer.RunAsync(async run =>
        {
            await run.StartTheaterAsync();
            using var client = run.CreateClient();
            client.DefaultRequestHeaders.Add("Idempotency-Key", "visit");
            await client.PostAsync("/visits/ann", null);
            await run.SettleAsync();
            (await client.GetStringAsync("/visits/ann")).ShouldBe("1");
        });

        result.Runs.ShouldContain("crash-after store:write#1");
    }

    private static IEnumerable<string> LinesFrom(Match place) => File
        .ReadLines(Path.Combine(Checkout.Root, "test/Divvy.Exploration.Theater", place.Groups[1].Value))
        .Skip(int.Parse(place.Groups[2].Value) - 1)
        .Take(7);
}
