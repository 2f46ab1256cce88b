using System.Net;
using System.Text.Json;
using Divvy.Client.Storage;
using Divvy.Commands.Output;
using Divvy.Entities;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Cli.Tests.Values;

/// <summary>Dropping parked work runs its failure handler, unless the operator says otherwise.</summary>
[Trait("Category", "Slow")]
public sealed class DropCommandTests : IAsyncLifetime
{
    private const string Told = "Dropped. Its failure handler will run.";
    private const string Skipped = "Dropped. No failure handler will run.";

    private readonly PayRules rules = new();
    private ValueCluster cluster = null!;
    private WebApplication? instance;
    private int releases;

    private EntityClient Entities => instance!.Services.GetRequiredService<EntityClient>();

    /// <summary>Instances confirm a pause with a heartbeat, so the sessions are short.</summary>
    public async Task InitializeAsync() => cluster = await ValueCluster.StartAsync("--shards 2 --session-ttl 10s");

    public async Task DisposeAsync() => await cluster.DisposeAsync();

    [Fact]
    public async Task Drop_OfAMessageWhoseMethodWasRemoved_RefundsItsSenderOnce()
    {
        var id = await ParkPaymentAsync();
        var attempts = (await ParkedAsync(1))[0].GetProperty("attempts").GetInt32();

        (await cluster.RunAsync($"entities drop Payer bob {id}")).ShouldBe(Told);
        (await cluster.RunAsync($"entities drop Payer bob {id}", ExitCode.NotFound)).ShouldContain("has no parked message");

        (await RefundOfAsync("ann")).ShouldBe(new() { IsCancelled = true, Message = "An operator has dropped the work.", Attempts = attempts });
        (await cluster.RunAsync("audit")).ShouldMatch($"entities drop .*id={id}");
    }

    [Fact]
    public async Task Drop_OfAMessageThatHasMadeACall_SaysThatItMayHaveRun_AndLeavesNoJournal()
    {
        var id = await ParkPaymentAsync("fee");
        (await cluster.ExportAsync()).ShouldContain(line => line.Contains("/run/"));

        await cluster.RunAsync($"entities drop Payer bob {id}");

        (await RefundOfAsync("ann")).MayHaveRun.ShouldBeTrue();
        (await cluster.ExportAsync()).ShouldNotContain(line => line.Contains("/run/"));
    }

    [Fact]
    public async Task Drop_OfAnEffectWhoseResultWasLost_SaysThatItMayHaveRun()
    {
        await DeploySecondAsync();
        var effect = await Later("ann").WireAsync(30);

        (await cluster.RunAsync($"entities drop Payer ann {await ParkedIdAsync()}")).ShouldBe(Told);

        (await RefundOfAsync("ann")).ShouldBe(new()
        {
            EffectId = effect,
            IsCancelled = true,
            MayHaveRun = true,
            Message = "An operator has dropped the work.",
            Attempts = 1,
        });
    }

    [Fact]
    public async Task DropAll_WhileWritesArePaused_RunsTheHandlersAfterThePause()
    {
        await DeployFirstAsync();
        await Entities.Get<Payer>("ann").PayAsync("bob", 30, "");
        await Entities.Get<Payer>("cy").PayLaterAsync(5);
        await DeploySecondAsync();
        await Later("di").WireAsync(7);
        await ParkedAsync(3);
        await cluster.RunAsync("ns pause default --writes");

        (await cluster.RunAsync("entities drop-all --yes")).ShouldStartWith("Dropped: 3. Failure handlers that will run: 3.");

        await ParkedAsync(0);
        (await Later("ann").ShowAsync()).Balance.ShouldBe(-30);
        await cluster.RunAsync("ns resume default");
        foreach (var key in new[] { "ann", "cy", "di" })
            (await RefundOfAsync(key)).IsCancelled.ShouldBeTrue();
    }

    [Theory]
    [InlineData("entities drop Payer bob ID --no-handler", Skipped)]
    [InlineData("entities drop-all --yes --no-handler", "Dropped: 1. No failure handler will run.")]
    public async Task Drop_WithoutTheHandler_OnlyDeletes(string command, string output)
    {
        var id = await ParkPaymentAsync("fee");

        (await cluster.RunAsync(command.Replace("ID", id))).ShouldStartWith(output);

        await AssertOnlyDeletedAsync();
    }

    [Fact]
    public async Task Api_AsAnEarlierCommandCallsIt_RunsTheHandler()
    {
        const string Drop = "api/v1/namespaces/default/entities/parked/drop";
        await ParkPaymentAsync();
        using var http = new HttpClient { BaseAddress = cluster.Address, DefaultRequestHeaders = { Authorization = new("Bearer", "admin") } };
        foreach (var mistake in new[] { "?no-handler=", "?no-handler=1", "?from=x.y", "-one?class=Payer&key=bob", "-one?class=Payer&key=bob&id=1&nohandler=true" })
            (await http.PostAsync(Drop + mistake, null)).StatusCode.ShouldBe(HttpStatusCode.BadRequest, mistake);

        using var response = await http.PostAsync(Drop, null);

        (await response.Content.ReadAsStringAsync()).ShouldStartWith("""{"count":1,"next":null,"handlers":1,""");
        await RefundOfAsync("ann");
    }

    [Fact]
    public async Task Drop_WhileARetryRuns_DiscardsThatTurn()
    {
        var id = await ParkPaymentAsync();
        rules.IsUp = true;
        await DeployFirstAsync();
        await cluster.RunAsync($"entities retry Payer bob {id}");
        await Eventually.Within(rules.Entered.Task, "the retry");

        (await cluster.RunAsync($"entities drop Payer bob {id}")).ShouldBe(Told);
        rules.MayLeave.SetResult();

        await RefundOfAsync("ann");
        (await Later("bob").ShowAsync()).Balance.ShouldBe(0);
    }

    [Fact]
    public async Task Drop_AfterItsSenderWasDeleted_LeavesTheSuccessorAlone_AndDoesNotDropTheHandlerToo()
    {
        await DeployFirstAsync();
        await Entities.Get<Payer>("ann").PayAsync("bob", 30, "");
        await Entities.Get<Payer>("bob").PayAsync("ann", 30, "");
        await DeploySecondAsync();
        await ParkedAsync(2);
        await Later("ann").CloseAsync();
        await Later("bob").CloseAsync();
        await Later("ann").CreditAsync(100);
        // Both keys have work, so whichever is in the later shard gets its handler before the command reaches it.
        var requests = 0;
        cluster.Intercept = async (http, next) =>
        {
            if (Interlocked.Increment(ref requests) == 2)
                await Eventually.HoldsAsync(async () => (await cluster.RunAsync("entities parked")).ShouldContain("SenderDeleted"));
            await next(http);
        };

        (await cluster.RunAsync("entities drop-all --yes")).ShouldStartWith("Dropped: 2. Failure handlers that will run: 2.");

        (await ParkedAsync(2)).ShouldAllBe(item => item.GetProperty("error").GetString()!.StartsWith("SenderDeleted"));
        (await Later("ann").ShowAsync()).Balance.ShouldBe(100);
        (await cluster.RunAsync("entities drop-all --yes")).ShouldStartWith("Dropped: 2. No failure handler will run.");
    }

    [Fact]
    public async Task Drop_WhoseHandlerCannotBeStored_LeavesTheWorkParked()
    {
        var id = await ParkPaymentAsync(new('x', 100_000));
        cluster.ConfigureStore = store => store.MaxValueBytes = 65_536;
        await DeploySecondAsync();

        (await cluster.RunAsync($"entities drop Payer bob {id}", ExitCode.Conflict)).ShouldMatch("stays parked.*MaxValueBytes");
        (await cluster.RunAsync("entities drop-all --yes", ExitCode.Conflict)).ShouldMatch("(?s)Dropped: 0.*1 stays parked.*MaxValueBytes");

        (await cluster.RunAsync($"entities drop Payer bob {id} --no-handler")).ShouldBe(Skipped);
    }

    [Fact]
    public async Task Drop_AtAFullOutbox_LeavesTheWorkParked_UntilThereIsRoom()
    {
        var id = await ParkPaymentAsync();
        await DeploySecondAsync(maxOutbox: 2);
        await cluster.RunAsync("ns pause default");
        await Later("bob").SpreadAsync("cy", 4);

        (await cluster.RunAsync($"entities drop Payer bob {id}", ExitCode.Conflict)).ShouldMatch("stays parked.*MaxOutbox");

        await cluster.RunAsync("ns resume default");
        await Eventually.HoldsAsync(async () => (await cluster.RunAsync($"entities drop Payer bob {id}")).ShouldBe(Told));
        await RefundOfAsync("ann");
    }

    [Fact]
    public async Task Drop_WhileBundlesWait_QueuesTheHandlerBehindThem()
    {
        var id = await ParkPaymentAsync("balance");
        await cluster.RunAsync("ns pause default");
        await Later("bob").SpreadAsync("ann", 1_000);

        (await cluster.RunAsync($"entities drop Payer bob {id}")).ShouldBe(Told);

        await cluster.RunAsync("ns resume default");
        await Eventually.HoldsAsync(async () => (await Later("seen").ShowAsync()).Balance.ShouldBe(1_000));
    }

    [Theory]
    [InlineData(true, "entities drop Payer bob ID")]
    [InlineData(true, "entities drop-all --yes")]
    [InlineData(false, "entities drop Payer bob ID")]
    [InlineData(false, "entities drop-all --yes")]
    public async Task Drop_AtAnOlderServerOrOwner_FailsUnlessTheHandlerIsSkipped(bool isServer, string command)
    {
        var id = await ParkPaymentAsync("fee");
        await using var server = await OlderRelease.StartServerAsync(cluster);
        if (!isServer)
            cluster.Intercept = OlderRelease.AsOwnerAsync;
        var line = command.Replace("ID", id) + (isServer ? $" --server {server.Urls.Single()}" : "");

        var rejection = await cluster.RunAsync(line, ExitCode.Failed);

        rejection.ShouldMatch($"{(isServer ? "server" : "owner of shard")}.*upgrade.*failure handlers.*no-handler");
        await ParkedAsync(1);
        (await cluster.RunAsync($"{line} --no-handler")).ShouldContain("No failure handler will run.");
        await AssertOnlyDeletedAsync();
    }

    private EntityRef<LaterPayer> Later(string key) => Entities.Get<LaterPayer>(key);

    private Task DeployFirstAsync() => DeployAsync(services => services.AddEntity<Payer>());

    private Task DeploySecondAsync(int maxOutbox = 4096) => DeployAsync(services => services
        .AddEntity<LaterPayer>().AddEffect<Wires>()
        .AddShardStore(ValueCluster.Space, store => store.Drop("Payer.Receive"))
        .AddEntityClient(ValueCluster.Space, options =>
        {
            options.MaxAttempts = 1;
            options.MaxOutbox = maxOutbox;
        }));

    private async Task DeployAsync(Action<IServiceCollection> add)
    {
        if (instance is not null)
            await cluster.EndInstanceAsync(instance, isKilled: false);
        cluster.ConfigureServices = services => add(services.AddSingleton(rules));
        instance = await cluster.AddInstanceAsync($"release-{++releases}");
    }

    /// <summary>Ann pays Bob, and a release then removes the method of that message.</summary>
    private async Task<string> ParkPaymentAsync(string note = "")
    {
        await DeployFirstAsync();
        await Entities.Get<Payer>("ann").PayAsync("bob", 30, note);
        await Eventually.HoldsAsync(async () => (await cluster.RunAsync("entities retrying")).ShouldContain("It is down"));
        await DeploySecondAsync();
        return await ParkedIdAsync();
    }

    private async Task<string> ParkedIdAsync() => (await ParkedAsync(1))[0].GetProperty("id").GetString()!;

    private async Task<JsonElement[]> ParkedAsync(int count)
    {
        JsonElement[] parked = [];
        await Eventually.HoldsAsync(async () =>
        {
            parked = JsonSerializer.Deserialize<JsonElement[]>(await cluster.RunAsync("entities parked -o json"))!;
            parked.Length.ShouldBe(count);
        });
        return parked;
    }

    private async Task<FinalFailure> RefundOfAsync(string key)
    {
        await Eventually.HoldsAsync(async () => (await Later(key).ShowAsync()).Balance.ShouldBe(0));
        return (await Later(key).ShowAsync()).Failures.ShouldHaveSingleItem();
    }

    /// <summary>The call of a handler would be in Bob's outbox, or would have reached Ann.</summary>
    private async Task AssertOnlyDeletedAsync()
    {
        await cluster.RunAsync("entities show Payer bob", ExitCode.NotFound);
        (await Later("ann").ShowAsync()).Balance.ShouldBe(-30);
        (await cluster.ExportAsync()).ShouldNotContain(line => line.Contains("/run/"));
    }
}
