using System.Globalization;
using System.Net;
using System.Text.Json;
using Divvy.Client.Storage;
using Divvy.Commands.Output;
using Divvy.Entities;
using Divvy.TestKit;
using Divvy.TestKit.Databases;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Cli.Tests.Values;

/// <summary>An operator reviews the pending work of a paused namespace, and drops some of it.</summary>
[Trait("Category", "Slow")]
public sealed class PendingCommandTests(Postgres postgres) : IClassFixture<Postgres>, IAsyncLifetime
{
    private const string Drop = "entities pending --drop --yes --class Vendor --kind";
    private const string Reason = "An operator has dropped the work.";

    private readonly Market market = new();
    private ValueCluster cluster = null!;
    private WebApplication instance = null!;

    /// <summary>Instances confirm a pause with a heartbeat, so the sessions are short.</summary>
    public async Task InitializeAsync()
    {
        cluster = await ValueCluster.StartAsync("--shards 2 --session-ttl 10s");
        cluster.ConfigureServices = services =>
            services.AddSingleton(market).AddEntity<Vendor>().AddEffect<VendorMail>(mail => mail.IsOrdered = true);
    }

    public async Task DisposeAsync() => await cluster.DisposeAsync();

    [Theory]
    [InlineData(ValueLoading.Resident)]
    [InlineData(ValueLoading.OnDemand)]
    public Task Pending_InTheStore_IsCounted_AndStaysDroppedThroughAKill(ValueLoading loading) =>
        CountAndDropAsync(store => store.Loading = loading);

    [InstalledFact("initdb")]
    public Task Pending_InPostgreSql_IsCounted_AndStaysDroppedThroughAKill() => CountAndDropAsync(store =>
    {
        store.ConnectionString = postgres.Connection;
        store.Schema = "pending";
        store.Loading = ValueLoading.OnDemand;
    });

    [Fact]
    public async Task Drop_OfMoreThanAPage_TakesOnlyTheSelectedKeyAndTime()
    {
        await StartPausedAsync();
        await Task.WhenAll(Enumerable.Range(0, 1_200).Select(key => At($"{key}").GreetAsync("bob", "old")));
        await At("ann").AdvertiseAsync("cy", 200);
        await Task.Delay(20);
        var until = $"{DateTime.UtcNow:O}";
        await Task.Delay(20);
        await At("7").GreetAsync("bob", "new");

        (await RowsAsync("--entity 7")).ShouldBe(["waiting 2 message Vendor.Hear"]);
        (await cluster.RunAsync($"{Drop} message --entity 8")).ShouldStartWith("Dropped: 1.");
        (await cluster.RunAsync("entities pending --drop --yes --kind message --class Other")).ShouldStartWith("Dropped: 0.");
        (await cluster.RunAsync($"{Drop} message --until {until}")).ShouldStartWith("Dropped: 1199.");

        await ResumeAsync();
        await NotesAsync("bob", "new");
        await NotesAsync("cy", "last");
    }

    [Fact]
    public async Task Drop_OfAMessageThatItsReceiverHasApplied_RefundsNothing()
    {
        await StartPausedAsync();
        await At("ann").OfferAsync("bob", "coat");
        var beforeDelivery = await cluster.ExportAsync();
        await ResumeAsync();
        await cluster.RunAsync("ns pause default");
        // As in a backup that was taken between the receiver's commit and the deletion at the sender.
        await cluster.ImportAsync(beforeDelivery);

        (await cluster.RunAsync($"{Drop} message")).ShouldBe("Dropped: 1. Failure handlers that will run after the pause: at most 1.");

        await At("ann").GreetAsync("bob", "later");
        await ResumeAsync();
        await NotesAsync("bob", "coat", "later");
        await NotesAsync("ann");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Drop_WhileAMessageRuns_EitherAppliesOrRefundsIt(bool succeeds)
    {
        instance = await cluster.AddInstanceAsync("a");
        await At("ann").OfferAsync("bob", "slow");
        await Eventually.Within(market.Entered.Task, "the attempt");
        await cluster.RunAsync("ns pause default");

        (await cluster.RunAsync($"{Drop} message")).ShouldStartWith("Dropped: 1.");
        market.MayLeave.SetResult(succeeds);

        await ResumeAsync();
        await NotesAsync("ann", succeeds ? [] : ["undo slow"]);
        await NotesAsync("bob", succeeds ? ["slow"] : []);
    }

    [Fact]
    public async Task Drop_WhileATimerFires_WaitsForIt_AndRefundsNothing()
    {
        instance = await cluster.AddInstanceAsync("a");
        await At("ann").PlanAsync("slow", DateTimeOffset.UtcNow);
        await Eventually.Within(market.Entered.Task, "the firing");
        await cluster.RunAsync("ns pause default");

        var drop = cluster.RunAsync($"{Drop} timer");
        await Task.WhenAny(drop, Task.Delay(1_000));
        market.MayLeave.SetResult(true);

        (await drop).ShouldStartWith("Dropped: 0.");
        await ResumeAsync();
        await NotesAsync("ann", "slow");
    }

    [Fact]
    public async Task Drop_OfARecurringTimer_TakesItsDueOccurrences_AndKeepsTheSchedule()
    {
        await StartPausedAsync();
        await At("ann").RepeatAsync("first", TimeSpan.FromMilliseconds(50));
        await Task.Delay(300);
        // The first schedule still has its due occurrences, and the second follows them.
        await At("ann").RepeatAsync("second", TimeSpan.FromMilliseconds(200));
        await Task.Delay(700);
        var droppedMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

        (await cluster.RunAsync($"{Drop} timer")).ShouldBe("Dropped: 2. No failure handler will run.");

        await cluster.RunAsync("ns resume default");
        await Eventually.HoldsAsync(async () => (await At("ann").ShowAsync()).Notes.Count.ShouldBeGreaterThan(1));
        var first = (await At("ann").ShowAsync()).Notes[0].Split(' ');
        first[0].ShouldBe("second");
        long.Parse(first[1], CultureInfo.InvariantCulture).ShouldBeGreaterThanOrEqualTo(droppedMs);
    }

    [Fact]
    public async Task Drop_OfWorkThatIsHalfDone_KeepsATimer_AndHandsOverOrParksAMessage()
    {
        instance = await cluster.AddInstanceAsync("a");
        await At("ann").OfferAsync("bob", "half");
        await At("cy").OfferAsync("di", "half");
        await At("ed").PlanAsync("half", DateTimeOffset.UtcNow);
        await Eventually.HoldsAsync(async () => (await RowsAsync()).ShouldBe(["retrying 2 message Vendor.Take", "retrying 1 timer Take"]));
        await cluster.RunAsync("ns pause default");

        (await cluster.RunAsync($"{Drop} timer", ExitCode.Conflict)).ShouldMatch("(?s)Dropped: 0.*1 could not be dropped. At Vendor/ed: .*half done");
        await cluster.RunAsync($"{Drop} message --entity ann");
        await cluster.RunAsync($"{Drop} message --entity cy --no-handler");

        await cluster.RunAsync("ns resume default");
        await NotesAsync("ann", "undo half");
        (await At("ann").ShowAsync()).Failures[0].MayHaveRun.ShouldBeTrue();
        await Eventually.HoldsAsync(async () => (await cluster.RunAsync("entities parked")).ShouldMatch(@"di +parked +\S+ +Take\(.*HalfDone"));
        (await cluster.ExportAsync()).ShouldNotContain(line => line.Contains("\"bob\"") && line.Contains("/run/"));
        await NotesAsync("cy");
        await NotesAsync("bank", "fee", "fee", "fee");
        (await RowsAsync("--kind timer")).ShouldBe(["retrying 1 timer Take"]);
    }

    [Fact]
    public async Task Drop_AtAnEntityWithAnInterruptedTurn_LetsThatTurnFinish()
    {
        instance = await cluster.AddInstanceAsync("a");
        await At("bob").PlanAsync("soon", DateTimeOffset.UtcNow.AddSeconds(3));
        await At("ann").OfferAsync("bob", "begun");
        await Eventually.Within(market.Entered.Task, "the attempt");
        await cluster.RunAsync("ns pause default");
        await ReplaceKilledInstanceAsync();
        await Eventually.HoldsAsync(async () => (await RowsAsync("--kind timer")).ShouldBe(["due 1 timer Take"]));

        (await cluster.RunAsync($"{Drop} timer", ExitCode.Conflict)).ShouldContain("has to finish first");
        await cluster.RunAsync($"{Drop} message");

        await ResumeAsync();
        await NotesAsync("bob", "begun", "soon");
        await NotesAsync("bank", "fee");
        await NotesAsync("ann");
    }

    [Fact]
    public async Task Drop_WithoutHandlers_WhileWritesArePaused_OnlyRemoves()
    {
        await StartPausedAsync();
        await AddOneOfEachKindAsync();
        await cluster.RunAsync("ns pause default --writes");

        foreach (var kind in new[] { "message", "effect", "timer" })
            (await cluster.RunAsync($"{Drop} {kind} --no-handler")).ShouldBe("Dropped: 1. No failure handler will run.");

        (await cluster.RunAsync("entities pending")).ShouldEndWith("Nothing is pending.");
        await ResumeAsync();
        await NotesAsync("ann");
        await NotesAsync("bob");
        market.Mails.ShouldBeEmpty();
    }

    [Fact]
    public async Task Drop_WhoseHandlerCannotBeStored_KeepsTheEffect()
    {
        var note = new string('x', 100_000);
        await StartPausedAsync();
        await At("ann").BillAsync(note);
        await cluster.EndInstanceAsync(instance, isKilled: false);
        cluster.ConfigureStore = store => store.MaxValueBytes = 65_536;
        instance = await cluster.AddInstanceAsync("b");

        (await cluster.RunAsync($"{Drop} effect", ExitCode.Conflict)).ShouldMatch("1 could not be dropped.*MaxValueBytes");

        (await RowsAsync()).ShouldBe(["waiting 1 effect VendorMail.Invoice"]);
        (await cluster.RunAsync($"{Drop} effect --no-handler")).ShouldStartWith("Dropped: 1.");
    }

    [Fact]
    public async Task Drop_WithoutAPauseOrARoleOrAClearSelection_ChangesNothing()
    {
        instance = await cluster.AddInstanceAsync("a");
        await At("ann").OfferAsync("bob", "half");

        (await cluster.RunAsync($"{Drop} message", ExitCode.Conflict)).ShouldContain("Run 'divvy ns pause default' first");
        await cluster.RunAsync("ns pause default");
        (await cluster.RunAsync($"{Drop} message --token operate", ExitCode.Denied)).ShouldContain("the role admin");
        await cluster.RunAsync("entities pending --token view", ExitCode.Denied);
        string[] mistakes =
        [
            "--drop --yes", "--drop --yes --kind message", "--drop --yes --class Vendor", "--drop --yes --class Vendor --kind handler",
            "--kind letter", "--yes", "--no-handler", "--until 2030-01-31T12:00:00", "--entity ", "--method ", "--class ",
        ];
        foreach (var mistake in mistakes)
            await cluster.RunAsync($"entities pending {mistake}", ExitCode.Usage);
        using var http = new HttpClient { BaseAddress = cluster.Address, DefaultRequestHeaders = { Authorization = new("Bearer", "admin") } };
        const string Route = "api/v1/namespaces/default/entities/pending";
        string[] additions = ["key=", "keys=ann", "until=0", "until=soon", "no-handler=1", "from=x.y", "cause=other"];
        string[] queries = ["", "kind=message", "class=Vendor", "class=Vendor&kind=handler", .. additions.Select(one => $"class=Vendor&kind=message&{one}")];
        foreach (var query in queries)
            (await http.PostAsync($"{Route}/drop?{query}", null)).StatusCode.ShouldBe(HttpStatusCode.BadRequest, query);
        (await http.GetAsync($"{Route}?kind=letter")).StatusCode.ShouldBe(HttpStatusCode.BadRequest);

        (await cluster.RunAsync("entities pending --token operate")).ShouldMatch("1 +message +Vendor +Vendor.Take");
    }

    [Fact]
    public async Task Drop_AtAnOlderServerOrWithOneOlderOwner_FailsBeforeAnyChange()
    {
        await StartPausedAsync();
        await Task.WhenAll(Enumerable.Range(0, 20).Select(key => At($"{key}").GreetAsync("bob", "hello")));
        await using var server = await OlderRelease.StartServerAsync(cluster);
        var requests = 0;
        cluster.Intercept = (http, next) => Interlocked.Increment(ref requests) == 2 ? OlderRelease.AsOwnerAsync(http, next) : next(http);

        (await cluster.RunAsync($"{Drop} message", ExitCode.Failed)).ShouldMatch("owner of shard.*needs an upgrade");
        (await cluster.RunAsync($"{Drop} message --server {server.Urls.Single()}", ExitCode.Failed)).ShouldContain("the server runs an older version");

        (await RowsAsync()).ShouldBe(["waiting 20 message Vendor.Hear"]);
    }

    private async Task CountAndDropAsync(Action<ShardStoreOptions> store)
    {
        cluster.ConfigureStore = store;
        await StartPausedAsync();
        await At("ann").GreetAsync("bob", "first");
        await At("ann").ThankAsync("before");
        var effect = await AddOneOfEachKindAsync();
        await At("ann").GreetAsync("bob", "second");
        await At("ann").ThankAsync("after");
        await At("ann").PlanAsync("tomorrow", DateTimeOffset.UtcNow.AddDays(1));
        await At("cy").AdvertiseAsync("di", 500);
        string[] all =
        [
            "waiting 1 effect VendorMail.Invoice", "waiting 2 effect VendorMail.Thanks", "waiting 500 message Vendor.Flyer",
            "waiting 3 message Vendor.Hear", "waiting 1 message Vendor.Take", "due 1 timer Take", "scheduled 1 timer Take",
        ];
        var preview = await cluster.RunAsync("entities pending --drop --kind timer --class Vendor");
        preview.ShouldMatch(@"OLDEST\ndue +1 +timer +Vendor +Take .*\nNothing was changed. To drop these, add --yes.$");
        (await RowsAsync()).ShouldBe(all);

        string[] selections = ["message --method Vendor.Take", "message --method Vendor.Flyer", "effect --method VendorMail.Invoice", "timer"];
        List<string> outputs = [];
        foreach (var selection in selections)
            outputs.Add(await cluster.RunAsync($"{Drop} {selection}"));
        (await cluster.RunAsync("audit")).ShouldMatch("entities drop-pending .*kind=timer");
        await ReplaceKilledInstanceAsync();

        const string Handlers = "Dropped: 1. Failure handlers that will run after the pause:";
        outputs.ShouldBe([$"{Handlers} at most 1.", "Dropped: 500. No failure handler will run.", $"{Handlers} 1.", $"{Handlers} 1."]);
        await Eventually.HoldsAsync(async () =>
            (await RowsAsync()).ShouldBe([all[1], "waiting 1 handler Undo", "waiting 1 handler Vendor.Undo", all[3], all[6]]));
        foreach (var selection in selections.Append("message --method Vendor.Undo").Append("effect --method Undo"))
            (await cluster.RunAsync($"{Drop} {selection}")).ShouldStartWith("Dropped: 0.");
        await ResumeAsync();
        await NotesAsync("bob", "first", "second");
        await NotesAsync("di", "last");
        (await At("di").ShowAsync()).Flyers.ShouldBe(0);
        market.Mails.ShouldBe(["before", "after"]);
        var ann = await At("ann").ShowAsync();
        ann.Notes.Order().ShouldBe(["undo bill", "undo coat", "undo today"]);
        var told = new FinalFailure { IsCancelled = true, Message = Reason };
        ann.Failures.OrderBy(one => one.MayHaveRun).ShouldBe([told, told, told with { EffectId = effect, MayHaveRun = true }]);
        (await RowsAsync()).ShouldBe([all[6]]);
    }

    private EntityRef<Vendor> At(string key) => instance.Services.GetRequiredService<EntityClient>().Get<Vendor>(key);

    private async Task StartPausedAsync()
    {
        await cluster.RunAsync("ns pause default");
        instance = await cluster.AddInstanceAsync("a");
    }

    private async Task ReplaceKilledInstanceAsync()
    {
        await cluster.EndInstanceAsync(instance, isKilled: true);
        await cluster.ExpireSessionAsync("a");
        instance = await cluster.AddInstanceAsync("b");
    }

    /// <summary>Returns the identifier of the effect.</summary>
    private async Task<Guid> AddOneOfEachKindAsync()
    {
        await At("ann").OfferAsync("bob", "coat");
        await At("ann").PlanAsync("today", DateTimeOffset.UtcNow.AddSeconds(-1));
        return await At("ann").BillAsync("bill");
    }

    /// <summary>Ends the pause, and waits until no message or effect is stored, not even a dropped one.</summary>
    private async Task ResumeAsync()
    {
        await cluster.RunAsync("ns resume default");
        string[] kinds = ["/out/", "/effect:", "/bundle:"];
        // An export reads one shard after the other, and could miss a message that is answered in between.
        await Eventually.HoldsAsync(async () =>
            (await cluster.ExportAsync()).Concat(await cluster.ExportAsync()).ShouldNotContain(line => kinds.Any(line.Contains)));
    }

    private Task NotesAsync(string key, params string[] expected) =>
        Eventually.HoldsAsync(async () => (await At(key).ShowAsync()).Notes.ShouldBe(expected));

    private async Task<string[]> RowsAsync(string flags = "")
    {
        var rows = JsonSerializer.Deserialize<JsonElement[]>(await cluster.RunAsync($"entities pending -o json {flags}".Trim()))!;
        string[] columns = ["state", "count", "kind", "method"];
        return [.. rows.Select(row => string.Join(' ', columns.Select(column => row.GetProperty(column))))];
    }
}
