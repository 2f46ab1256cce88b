using Divvy.TestKit;
using Divvy.TestKit.Databases;

namespace Divvy.Cli.Tests.Backups;

/// <summary>The commands of docs/operate/backup.md for PostgreSQL.</summary>
[Trait("Category", "Slow")]
public sealed class DatabaseRecipeTests : IAsyncLifetime, IAsyncDisposable
{
    private readonly Postgres postgres = new();

    public Task InitializeAsync() => postgres.InitializeAsync();

    public Task DisposeAsync() => postgres.DisposeAsync();

    async ValueTask IAsyncDisposable.DisposeAsync() => await DisposeAsync();

    [InstalledFact("initdb")]
    public Task Dump_RestoredForNodesWithoutDisks_IsPausedUntilItIsResumed() => RestoreDumpAsync(hasDisk: false);

    [InstalledFact("initdb")]
    public Task Dump_RestoredForNodesWithDisks_IsPausedUntilItIsResumed() => RestoreDumpAsync(hasDisk: true);

    [InstalledFact("initdb")]
    public async Task Accept_WithPauseWhileTheNodeRuns_PausesEachTime()
    {
        await using var site = new BillingSite(postgres, hasDisk: false);
        await site.StartAsync();
        await site.Bill.AddAsync(1);

        foreach (var total in new[] { 2, 3 })
        {
            await site.RunAsync("divvy database accept game --pause");

            await Eventually.HoldsAsync(async () => (await site.RunAsync("divvy ns list")).ShouldContain("(paused)"));
            (await site.Bill.AddAsync(1)).ShouldBe(total);
            await site.RunAsync("divvy ns resume game");
        }
    }

    [InstalledFact("initdb")]
    public async Task Dump_LoadedOverTheData_StopsAcceptAndTheStart()
    {
        await using var site = new BillingSite(postgres, hasDisk: false);
        await site.StartWithDueTimerAsync();
        await site.StopAsync();
        (await site.RunAsync("divvy database migrate")).ShouldBe("The schema has version 3.");

        await site.RunAsync($"{Recipe.Under("Saving a dump").Single()}\n! pg_restore --dbname postgres backup.dump");

        (await site.RunAsync("! divvy database accept game")).ShouldContain("loaded over the existing data");
        (await Record.ExceptionAsync(() => site.StartAsync())).Message.ShouldContain("loaded over the existing data");
    }

    [InstalledFact("initdb")]
    public async Task Recovery_ToAPointInTime_AfterOneThatWasTooEarly_HasTheWritesUpToIt()
    {
        var steps = Recipe.Under("Recovery to a point in time");
        await using var site = new BillingSite(postgres, hasDisk: false);
        site.Variables["PGDATA"] = postgres.Folder;
        site.Variables["ARCHIVE"] = $"{postgres.Folder}.archive";
        site.Variables["BASE"] = $"{postgres.Folder}.base";
        await RunAsServerAsync($"mkdir $ARCHIVE; {steps[0]}");
        await postgres.StopAsync();
        await postgres.StartAsync();
        await RunAsServerAsync(steps[1]);
        var tooEarly = await postgres.AskAsync("SELECT now()");
        await site.StartWithDueTimerAsync();
        var target = await postgres.AskAsync("SELECT now()");
        await site.Bill.AddAsync(1);
        await site.StopAsync();

        await RecoverAsync(tooEarly);
        await RecoverAsync(target);

        (await site.RunAsync(steps[4])).ShouldMatch(BillingSite.DueTimer);
        await site.ReviewAndResumeAsync();

        async Task RecoverAsync(string time)
        {
            site.Variables["TARGET"] = time;
            await postgres.StopAsync();
            await RunAsServerAsync(steps[2]);
            await postgres.StartAsync();
            await Eventually.Until(async () => await postgres.AskAsync("SELECT pg_is_in_recovery()") == "f", "the end of the recovery");
            await RunAsServerAsync(steps[3]);
        }

        async Task RunAsServerAsync(string script)
        {
            await using var shell = Postgres.Start("bash", ["-ec", script], site.Variables);
            (await shell.WaitForExitAsync()).ShouldBe(0, shell.Tail());
        }
    }

    private async Task RestoreDumpAsync(bool hasDisk)
    {
        await using var site = new BillingSite(postgres, hasDisk);
        await site.StartWithDueTimerAsync();
        await site.RunAsync(Recipe.Under("Saving a dump").Single());
        (await site.RunAsync(Recipe.Under("Verifying a backup")[1])).ShouldMatch(@"Bill \| +1");
        await site.Bill.AddAsync(1);
        await site.StopAsync();

        (await site.RunAsync(Recipe.Under("Restoring a dump").Single())).ShouldMatch(BillingSite.DueTimer);

        // The pause outlasts a cluster that ends before it has saved its settings.
        await site.StartAsync();
        (await site.Bill.AddAsync(0)).ShouldBe(5);
        await site.StopAsync();
        await postgres.AskAsync("UPDATE divvy.clusters SET settings = ''");
        await site.ReviewAndResumeAsync();
        const string IsPaused = "SELECT is_paused OR convert_from(settings, 'UTF8') ILIKE '%\"pauses\":[%' FROM divvy.clusters";
        await Eventually.Until(async () => await postgres.AskAsync(IsPaused) == "f", "the end of the pause");
        await site.StopAsync();
        await site.StartAsync();
        (await site.Bill.AddAsync(0)).ShouldBe(105);
        (await site.RunAsync("divvy ns list")).ShouldNotContain("paused");
    }
}
