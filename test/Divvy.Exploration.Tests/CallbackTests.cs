using Divvy.Exploration.Theater;
using Divvy.Testing;

namespace Divvy.Exploration.Tests;

[Collection(nameof(Theater))]
public sealed class CallbackTests
{
    private const string Early = "early Bank.Debit:callback#1";

    [Fact]
    public async Task EarlyWebhook_OvertakesTheResult_AlsoThroughAMessage()
    {
        var found = await Should.ThrowAsync<ExplorationException>(
            FaultExplorer.RunAsync(run => Scenarios.JoinAsync(run, Mistake.ResultOverwritesWebhook, "inbox"), new() { Replay = Early }));

        found.Message.ShouldContain("(pending, 1, 100)");
    }

    [Fact]
    public Task EarlyWebhook_ThatIsRejected_IsSentAgainAfterTheResult() =>
        FaultExplorer.RunAsync(run => Scenarios.JoinAsync(run, Mistake.None, "strict"), new() { Replay = Early });

    [Fact]
    public async Task Webhook_ThatIsAlwaysRejected_IsGivenUp()
    {
        var result = await FaultExplorer.RunAsync(async run =>
        {
            await run.StartTheaterAsync();
            run.QueueCallback(client => client.PostAsync($"/webhooks/strict/nobody/{Guid.Empty}", null));
            await run.SettleAsync();
        });

        result.Runs.ShouldBe(["lost-response webhook#1", "repeat webhook#1", "late-repeat webhook#1"]);
    }

    [Fact]
    public async Task EarlyCallback_ThatThrows_FailsTheRun()
    {
        var found = await Should.ThrowAsync<ExplorationException>(
            FaultExplorer.RunAsync(ScenarioAsync, new() { Replay = Early }));

        found.Replay.ShouldBe(Early);
        found.InnerException.ShouldBeOfType<ShouldAssertException>();

        static async Task ScenarioAsync(ScenarioRun run)
        {
            await run.StartTheaterAsync();
            var membership = run.Entities.Get<Membership>("ann");
            run.ReplaceEffect<Bank>(nameof(Bank.Debit), () => run.QueueCallback(async _ => (await membership.ShowAsync()).Status.ShouldBe("pending")));
            await membership.JoinAsync();
            await run.SettleAsync();
        }
    }
}
