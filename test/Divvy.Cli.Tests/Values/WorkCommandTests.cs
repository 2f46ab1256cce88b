using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.RegularExpressions;
using Divvy.Client.Storage;
using Divvy.Commands.Output;
using Divvy.Entities;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Divvy.TestKit.Databases;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Cli.Tests.Values;

/// <summary>What operators see of entities, and what they can do about it.</summary>
[Trait("Category", "Slow")]
public sealed class WorkCommandTests(Postgres postgres) : IClassFixture<Postgres>
{
    /// <summary>More than one page of any engine, at a single key.</summary>
    private const int Letters = 1_100;

    private const string Full = "--cause System.IO.IOException";

    private readonly PostRules rules = new();

    [Theory]
    [InlineData(ValueLoading.Resident)]
    [InlineData(ValueLoading.OnDemand)]
    public Task ParkedWork_InTheStore_IsCountedThroughAKillAndASplit_AndRetriedOrDroppedByCause(ValueLoading loading) =>
        CountAndRepairAsync(store => store.Loading = loading);

    [InstalledFact("initdb")]
    public Task ParkedWork_InPostgreSql_IsCountedThroughAKillAndASplit_AndRetriedOrDroppedByCause() => CountAndRepairAsync(InDatabase("work"));

    [Fact]
    public async Task FailedTurns_AreErrorsWithAnExample_ButDeclaredExceptionsAreNot()
    {
        await using var cluster = await StartAsync(null);
        var box = ClientOf(await cluster.AddInstanceAsync("a")).Get<Mailbox>("\u001b[2Jann");

        await Eventually.HoldsAsync(async () =>
        {
            await Should.ThrowAsync<EntityException>(box.OpenAsync(isDeclared: false));
            (await cluster.RunAsync("safe", ExitCode.Failed)).ShouldContain("100% of the runs of Mailbox.Open in default fail with System.FormatException");
        });
        await Should.ThrowAsync<TimeoutException>(box.OpenAsync(isDeclared: true));

        var exceptions = await cluster.RunAsync("entities exceptions");
        exceptions.ShouldMatch(@"^Mailbox.Open: System.FormatException, count \d+, .*\n  Key '\\u001b\[2Jann' at a\n  x{500}\.\.\.\n +at .*Mailbox.Open");
        await cluster.RunAsync("entities exceptions --token view", ExitCode.Denied);
        (await cluster.RunAsync("entities status -o json --token view")).ShouldNotMatch("ann|xxx");
        using var http = HttpOf(cluster);
        var traffic = JsonDocument.Parse(await http.GetStringAsync("api/v1/namespaces/default/traffic")).RootElement;
        traffic.EnumerateArray().Sum(point => point.GetProperty("errors").GetInt64()).ShouldBeGreaterThan(0);
        await Eventually.HoldsAsync(async () => (await http.GetStringAsync("metrics")).ShouldNotContain("divvy_entity_error_rate{"));
        (await cluster.RunAsync("entities exceptions")).ShouldNotContain("TimeoutException");
    }

    [Fact]
    public async Task SpaceForKeys_ThatRunsOut_IsReportedBeforeTheFirstRejection()
    {
        await using var cluster = await StartAsync(null);
        cluster.ConfigureServices += services => services.AddEntityClient(ValueCluster.Space, entities => entities.MaxIdempotencyBytes = 10_000);
        cluster.MapEndpoints = app => app.MapPost("/pay", () => "paid").WithIdempotencyKey();
        var instance = await cluster.AddInstanceAsync("a");
        using var http = HttpOf(cluster);
        await SeeGaugeAsync(@"\+Inf");

        for (var key = 0; key < 20; key++)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"{instance.Urls.First()}/pay") { Headers = { { "Idempotency-Key", $"{key}" } } };
            (await http.SendAsync(request)).EnsureSuccessStatusCode();
        }

        await SeeAsync(cluster, "entities status", @"The space for idempotency keys lasts \d minutes? at the current rate");
        (await cluster.RunAsync("safe", ExitCode.Failed)).ShouldContain("raise Divvy:Entities:MaxIdempotencyBytes");
        await SeeGaugeAsync(@"[1-9]\d+");

        Task SeeGaugeAsync(string value) => Eventually.HoldsAsync(async () =>
            (await http.GetStringAsync("metrics")).ShouldMatch($@"divvy_entity_key_space_seconds\S+ {value}\n"));
    }

    [Fact]
    public async Task Timers_AreCountedWhileOverdue_AndCanBeFiredOrCancelled()
    {
        // An instance hears of a pause with a heartbeat.
        await using var cluster = await StartAsync(null, "--session-ttl 10s");
        var box = ClientOf(await cluster.AddInstanceAsync("a")).Get<Mailbox>("ann");
        await box.RemindAsync("soon", DateTimeOffset.UtcNow.AddDays(1));
        await box.RemindAsync("never", DateTimeOffset.UtcNow.AddDays(1));

        await cluster.RunAsync("entities fire-timer Mailbox ann soon --token operate", ExitCode.Denied);
        await cluster.RunAsync("entities fire-timer Mailbox ann soon");
        await cluster.RunAsync("entities cancel-timer Mailbox ann never");

        await Eventually.Until(async () => await box.CountAsync() == 1, "the fired timer");
        (await cluster.RunAsync("entities cancel-timer Mailbox ann never", ExitCode.NotFound)).ShouldContain("has no timer 'never'");
        (await cluster.RunAsync("entities show Mailbox ann")).ShouldMatch("^State: 1\nCLASS.*\nCollection letters: 1 items\nEvent 1: \"reminder\"\nNo timers");
        await cluster.RunAsync("ns pause default");
        await box.RemindAsync("late", DateTimeOffset.UtcNow.AddMinutes(-4));
        await SeeAsync(cluster, "entities status", "(?s)are paused.*overdue +1 +timer +Mailbox");
        await Eventually.HoldsAsync(async () => (await cluster.RunAsync("safe", ExitCode.Failed))
            .ShouldMatch(@"default has 1 overdue timer, up to [4-9] minutes old \(resume the namespace"));
        await cluster.RunAsync("ns resume default");
        await SeeAsync(cluster, "entities status", "^Nothing is parked, waiting or overdue");
    }

    [Fact]
    public async Task Timer_ThatWaitsForARetry_IsInTheStatusAsAFailure()
    {
        await using var cluster = await StartAsync(null);
        var box = ClientOf(await cluster.AddInstanceAsync("a")).Get<Mailbox>("ann");

        await box.OpenSoonAsync();

        await SeeAsync(cluster, "entities status --token view", @"FAILED METHOD +EXCEPTION +COUNT +LAST\nMailbox.Open +System.FormatException +\d+ ");
    }

    [Fact]
    public async Task Source_ThatHasStopped_IsReported_AndCanBeSkippedRewoundOrReplayed()
    {
        await using var cluster = await StartAsync(null);
        rules.HasRoom = true;
        cluster.ConfigureServices += services => AddSource(services);
        var box = ClientOf(await cluster.AddInstanceAsync("a")).Get<Mailbox>("ann");
        await SeeAsync(cluster, "entities status --token view", "post +0 +1 +3 +unreadable");
        (await cluster.RunAsync("safe", ExitCode.Failed)).ShouldContain("he source post in default has stopped (unreadable)");

        await cluster.RunAsync("entities skip post 0 2 --yes --token operate", ExitCode.Denied);
        await cluster.RunAsync("entities skip post 1 2", ExitCode.NotFound);
        (await cluster.RunAsync("entities skip post 0 0", ExitCode.Failed)).ShouldContain("already at offset 1");
        (await cluster.RunAsync("entities skip post 0 20", ExitCode.Usage)).ShouldContain("leaves out 19 offsets");
        await cluster.RunAsync("entities skip post 0 2 --yes");
        await SeeAsync(cluster, "entities status", "post +0 +4 +0 +-");
        await cluster.RunAsync("entities rewind post 0 0");
        await SeeAsync(cluster, "entities status", "post +0 +1 +3 +unreadable");
        (await box.CountAsync()).ShouldBe(3);

        (await cluster.RunAsync("entities replay post 0 --from 2", ExitCode.Usage)).ShouldContain("add --yes");
        await cluster.RunAsync("entities replay post 0 --from 2 --yes");
        await Eventually.Until(async () => await box.CountAsync() == 5, "the replayed letters");
    }

    [Fact]
    public async Task Skip_WhileTheCheckpointAdvances_DoesNotPutItBack()
    {
        await using var cluster = await StartAsync(null);
        rules.HasRoom = true;
        cluster.ConfigureServices += services => AddSource(services);
        var partition = ClientOf(await cluster.AddInstanceAsync("a")).GetPartition("post", "0");
        await SeeAsync(cluster, "entities status", "post +0 +1 +3 +unreadable");
        var requests = 0;
        // The command's first request reads the checkpoint, and its second one changes it.
        cluster.Intercept = async (http, next) =>
        {
            if (++requests == 2)
                await partition.SkipToAsync(4);
            await next(http);
        };

        (await cluster.RunAsync("entities skip post 0 2 --yes", ExitCode.Failed)).ShouldContain("already at offset 4");
    }

    [InstalledFact("initdb")]
    public async Task Database_IsInDoctorAndTheMetrics_WhichAlertsAndTheDashboardUse()
    {
        await using var cluster = await StartAsync(InDatabase("metrics"));
        cluster.ConfigureServices += services => AddSource(services).AddEffect<Bell>().AddProjection<Door>("doors").To(_ => new VisitCounter());
        var door = ClientOf(await cluster.AddInstanceAsync("a")).Get<Door>("front");
        using var http = HttpOf(cluster);
        string[] files = ["deploy/prometheus/alerts.yml", "deploy/grafana/entities.json"];
        var used = files.SelectMany(file => Regex.Matches(File.ReadAllText(Path.Combine(Checkout.Root, file)), @"\bdivvy_\w+")).Select(name => name.Value)
            // These need an external etcd, and EtcdCompactionTests checks them.
            .Except(["divvy_etcd_uncompacted_bytes", "divvy_etcd_quota_bytes"]);

        await door.RingAsync();

        await Eventually.HoldsAsync(async () =>
        {
            // Rates are exported only while something runs and commits.
            await door.OpenAsync(true);
            used.Except((await http.GetStringAsync("metrics")).Split('\n').Select(line => line.Split('{', ' ')[0])).ShouldBeEmpty();
        });
        await SeeAsync(cluster, "entities retrying", @"Door +front +effect +\S+ +Bell/Ring\(\) .+It is broken");
        await Eventually.HoldsAsync(async () =>
            (await http.GetStringAsync("metrics")).ShouldContain("""divvy_entity_effects_retrying{class="Door",namespace="default"} 1"""));
        await Eventually.HoldsAsync(async () => (await http.GetStringAsync("api/v1/doctor")).ShouldContain("It belongs to the cluster named Post."));
    }

    [InstalledFact("initdb")]
    public async Task Counts_WithoutTheirIndex_SayWhatIsMissing()
    {
        await using var cluster = await StartAsync(InDatabase("unindexed"));
        await postgres.AskAsync(PostgreSql.PostgreSqlSchema.GetScript("unindexed") + "DROP INDEX unindexed.entries_work;");
        var box = ClientOf(await cluster.AddInstanceAsync("a")).Get<Mailbox>("ann");

        await SeeAsync(cluster, "entities status", "incomplete: PostgreSQL lacks the index entries_work");

        (await box.CountAsync()).ShouldBe(0);
        var guide = await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "docs/operate/upgrades.md"));
        await postgres.AskAsync(Regex.Match(guide, "CREATE INDEX CONCURRENTLY IF NOT EXISTS entries_work [^;]+").Value.Replace("divvy.entries", "unindexed.entries"));
        await SeeAsync(cluster, "entities status", "^Nothing is parked");
    }

    private static IServiceCollection AddSource(IServiceCollection services) => services.AddSourceToEntities<Mailbox, int>(
        "post", _ => new FourLetters(), number => number == 1 ? throw new FormatException() : "ann", (box, _) => box.Put("letter"),
        options => options.CheckInterval = TimeSpan.FromMilliseconds(200));

    private static EntityClient ClientOf(WebApplication instance) => instance.Services.GetRequiredService<EntityClient>();

    private static HttpClient HttpOf(ValueCluster cluster) =>
        new() { BaseAddress = cluster.Address, DefaultRequestHeaders = { Authorization = new("Bearer", "admin") } };

    private static Task SeeAsync(ValueCluster cluster, string command, string pattern) =>
        Eventually.HoldsAsync(async () => (await cluster.RunAsync(command)).ShouldMatch(pattern));

    private Action<ShardStoreOptions> InDatabase(string schema) => store =>
    {
        store.ConnectionString = postgres.Connection;
        store.Schema = schema;
        store.ClusterName = "Post";
        store.Loading = ValueLoading.OnDemand;
    };

    private async Task<ValueCluster> StartAsync(Action<ShardStoreOptions>? store, string flags = "")
    {
        var cluster = await ValueCluster.StartAsync($"--layout ranges --shards 4 {flags}".Trim());
        cluster.ConfigureStore = store;
        cluster.ConfigureServices = services => services.AddSingleton(rules).AddEntity<Mailbox>().AddEntity<Door>();
        return cluster;
    }

    private async Task CountAndRepairAsync(Action<ShardStoreOptions> store)
    {
        const string Counted = "^STATE.*\nparked +1,?100 +message +Mailbox +Put +System.IO.IOException .*\nparked +20 +message +Mailbox +Put +System.FormatException [^\n]*(\n\n|$)";
        await using var cluster = await StartAsync(store);
        var first = await cluster.AddInstanceAsync("a");
        await ClientOf(first).Get<Mailbox>("post").SendAsync([.. Enumerable.Repeat("ann", Letters)], "letter");
        await ClientOf(first).Get<Mailbox>("post").SendAsync([.. Enumerable.Range(0, 20).Select(number => $"box-{number}")], "");
        await SeeAsync(cluster, "entities status --token view", Counted);

        await cluster.EndInstanceAsync(first, isKilled: true);
        await cluster.ExpireSessionAsync("a");
        var second = await cluster.AddInstanceAsync("b");
        await LocalCluster.SettledAsync([second], 4);
        await cluster.RunAsync($"split {JsonDocument.Parse(await cluster.RunAsync("shards list -o json")).RootElement[0].GetProperty("id")}");
        await LocalCluster.SettledAsync([second], 5);

        await SeeAsync(cluster, "entities status", Counted);
        (await cluster.RunAsync("safe", ExitCode.Failed)).ShouldContain("1,120 messages in default are parked");
        (await cluster.RunAsync("doctor", ExitCode.Failed)).ShouldContain("1,120 messages in default are parked.");
        await SeeAsync(cluster, "history", "messages? in default (is|are) parked");
        JsonDocument.Parse(await cluster.RunAsync($"entities parked {Full} --limit 5000 -o json")).RootElement.EnumerateArray()
            .Select(item => item.GetProperty("id").GetString()).Distinct().Count().ShouldBe(Letters);
        (await cluster.RunAsync("entities show Mailbox ann")).ShouldEndWith("100 more values are not shown.");
        await RepairAsync(cluster, ClientOf(second).Get<Mailbox>("ann"));
    }

    private async Task RepairAsync(ValueCluster cluster, EntityRef<Mailbox> box)
    {
        rules.HasRoom = true;
        using var http = HttpOf(cluster);
        const string Drop = "api/v1/namespaces/default/entities/parked/drop";
        foreach (var mistake in new[] { "couse=other", "cause=" })
            (await http.PostAsync($"{Drop}?{mistake}", null)).StatusCode.ShouldBe(System.Net.HttpStatusCode.BadRequest);
        (await (await http.PostAsync($"{Drop}?until=1", null)).Content.ReadAsStringAsync()).ShouldStartWith("""{"count":0,""");
        await cluster.RunAsync(["entities", "drop-all", "--cause", "", "--yes"], ExitCode.Usage);
        (await cluster.RunAsync("entities drop-all")).ShouldEndWith("Nothing was changed. To drop these, add --yes.");
        (await cluster.RunAsync("entities drop-all --yes --token operate", ExitCode.Denied)).ShouldContain("the role admin");

        (await cluster.RunAsync("entities drop-all --cause System.FormatException --yes")).ShouldBe("Dropped: 20. No failure handler will run.");
        (await cluster.RunAsync($"entities retry-all {Full} --yes")).ShouldBe($"Retried: {Letters}.");

        await SeeAsync(cluster, "entities status", "^Nothing is parked, waiting or overdue");
        (await box.CountAsync()).ShouldBe(Letters);
        (await cluster.RunAsync("audit")).ShouldMatch("entities drop-all .*cause=System.FormatException");
    }
}

internal sealed class FourLetters : IRecordSource<int>
{
    public Task<IReadOnlyList<string>> ListPartitionsAsync(CancellationToken cancellationToken) => Task.FromResult<IReadOnlyList<string>>(["0"]);

    public Task<PartitionInfo> DescribeAsync(string partition, CancellationToken cancellationToken) => Task.FromResult(new PartitionInfo(0, 4));

    public async Task ReadAsync(string partition, long offset, IRecordSink<int> sink, CancellationToken cancellationToken)
    {
        for (var number = 0; number < 4; number++)
            await sink.WriteAsync(number, stamp: 0, number);
        await Task.Delay(Timeout.Infinite, cancellationToken);
    }
}

public sealed class PostRules
{
    public bool HasRoom { get; set; }
}

public sealed class Mailbox(PostRules rules) : Entity<int, string>
{
    public void Send(string[] receivers, string text)
    {
        foreach (var receiver in receivers)
            Send<Mailbox>(receiver).Put(text);
    }

    [RetryPolicy(Attempts = 1)]
    public void Put(string text)
    {
        if (text is "")
            throw new FormatException("It is empty.");
        State += rules.HasRoom ? 1 : throw new IOException("It is full.");
    }

    [Throws<TimeoutException>]
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void Open(bool isDeclared) => throw (isDeclared ? new TimeoutException() : new FormatException(new string('x', 1 << 20)));

    public void OpenSoon() => Schedule<Mailbox>("open", TimeSpan.Zero).Open(isDeclared: false);

    public void Close() => DeleteEntity();

    public void Remind(string name, DateTimeOffset at) => Schedule<Mailbox>(name, at).Ring();

    public async Task Ring()
    {
        State++;
        Publish("reminder");
        await GetList<string>("letters").AddAsync("reminder");
    }

    [ReadOnly]
    public int Count() => State;
}
