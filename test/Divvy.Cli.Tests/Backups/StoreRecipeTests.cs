using Divvy.TestKit;

namespace Divvy.Cli.Tests.Backups;

/// <summary>The commands of docs/operate/backup.md for the embedded store.</summary>
[Trait("Category", "Slow")]
public sealed class StoreRecipeTests
{
    /// <summary>They run side by side, because each waits 12 seconds for the former sessions.</summary>
    [InstalledFact("bash")]
    public Task Restore_InEachWay_LeavesTheWorkPaused() =>
        Task.WhenAll(RestoreAsync("Restoring nodes"), RestoreAsync("Restoring servers"), RecoverAsync(), RaiseGenerationsAsync());

    [InstalledFact("bash")]
    public async Task Import_WithPause_ShowsTheWorkAndHoldsItBack()
    {
        await using var site = new BillingSite();
        await site.StartWithDueTimerAsync();
        await site.RunAsync("divvy values export game.jsonl -n game");
        await site.StopAsync();
        await site.RunAsync("rm -r data");
        await site.StartAsync();

        (await site.RunAsync("cat game.jsonl | divvy values import - -n game --pause")).ShouldMatch(BillingSite.DueTimer);

        (await site.RunAsync("divvy values get ann --name Bill -n game")).ShouldBe("5");
        await site.RunAsync(Recipe.Under("What runs again").Single());
        await Eventually.Until(async () => await site.Bill.AddAsync(0) == 105, "the timer");
    }

    private static async Task RestoreAsync(string heading)
    {
        await using var site = new BillingSite();
        await site.StartWithDueTimerAsync();
        await site.RunAsync(Recipe.Under("Saving a snapshot").Single());
        await site.Bill.AddAsync(1);
        await site.StopAsync();
        (await site.RunAsync(Recipe.Under("Verifying a backup")[0])).ShouldMatch(BillingSite.DueTimer);

        (await site.RunAsync($"rm -r data; {Recipe.Under(heading)[0]}")).ShouldMatch(BillingSite.DueTimer);

        await site.ReviewAndResumeAsync();
    }

    private static async Task RecoverAsync()
    {
        await using var site = new BillingSite();
        await site.StartWithDueTimerAsync();
        await site.StopAsync();

        (await site.RunAsync(Recipe.Under("The majority is lost")[0])).ShouldMatch(BillingSite.DueTimer);

        await site.ReviewAndResumeAsync();
    }

    private static async Task RaiseGenerationsAsync()
    {
        await using var site = new BillingSite();
        await site.StartWithDueTimerAsync();

        await site.RunAsync(Recipe.Under("Generations after a restore").Single());

        await site.StopAsync();
        await site.ReviewAndResumeAsync();
    }
}
