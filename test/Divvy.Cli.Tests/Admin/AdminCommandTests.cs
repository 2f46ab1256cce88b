using System.Text.Json;
using Divvy.Commands.Output;
using Divvy.Server;
using Divvy.Server.Addresses;
using Divvy.TestKit;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Cli.Tests.Admin;

/// <summary>The verbs over a real server in this process.</summary>
public sealed class AdminCommandTests : IAsyncLifetime
{
    private readonly CapturedConsole console = new();
    private readonly string http = $"127.0.0.1:{FreePort.Probe()}";
    private ShardServer? server;

    public async Task InitializeAsync()
    {
        ListenAddress.TryParse(http, out var address, out _);
        server = await ShardServer.StartAsync(
            new ShardServerOptions
            {
                Listen = ListenAddress.Loopback(FreePort.Probe()),
                Http = address,
                SessionTtl = TimeSpan.FromSeconds(5),
                ControllerTtl = TimeSpan.FromSeconds(5),
                Namespace = "default",
                Id = "only",
                Zone = "west",
            },
            NullLoggerFactory.Instance,
            CancellationToken.None);
        console.With("DIVVY_SERVER", http);
    }

    public async Task DisposeAsync()
    {
        if (server is not null)
            await server.DisposeAsync();
    }

    [Fact]
    public async Task Namespace_HealthSettingsThatContradictEachOther_AreRefusedWithBoth()
    {
        (await console.RunAsync("ns", "change", "default", "--health-pause", "40s", "--health-max-pause", "10s"))
            .ShouldNotBe(ExitCode.Ok);
        console.Error.ShouldContain("10000");
        console.Error.ShouldContain("40000");
        (await JsonAsync("ns", "show", "default")).GetProperty("healthPauseMs").GetInt32().ShouldBe(1_000);
    }

    [Fact]
    public async Task Namespaces_CreatedChangedAndDeleted_ShowIt()
    {
        (await console.RunAsync("ns", "create", "games", "--shards", "7", "--standbys", "1")).ShouldBe(ExitCode.Ok);
        (await console.RunAsync("ns", "change", "games", "--session-ttl", "3s")).ShouldBe(ExitCode.Ok);

        var games = await JsonAsync("ns", "show", "games");
        games.GetProperty("shards").GetInt32().ShouldBe(7);
        games.GetProperty("standbys").GetInt32().ShouldBe(1);
        games.GetProperty("sessionTtlMs").GetInt32().ShouldBe(3_000);
        (await JsonAsync("ns", "list")).GetArrayLength().ShouldBe(2);

        (await console.RunAsync("ns", "delete", "games")).ShouldBe(ExitCode.Ok, console.Error);
    }

    [Fact]
    public async Task Safe_WithAShardThatNobodyServes_Fails()
    {
        await console.RunAsync("ns", "create", "jobs", "--layout", "listed");
        await console.RunAsync("shards", "add", "x", "-n", "jobs");

        (await console.RunAsync("safe")).ShouldBe(ExitCode.Failed);
        console.Output.ShouldContain("no: nobody serves 1 shard of jobs");
        (await console.RunAsync("safe", "-n", "missing")).ShouldBe(ExitCode.NotFound);
    }

    [Fact]
    public async Task Safe_AboutTheOnlyServer_NamesItsZoneAndItsVote()
    {
        (await console.RunAsync("safe", "--wait", "1m")).ShouldBe(ExitCode.Ok, console.Error);
        console.Output.ShouldContain("warning: losing zone west would stop all voters of the store");

        await Eventually.Until(async () => await console.RunAsync("safe", "--stop", "only", "-n", "default") == ExitCode.Failed, "it is a candidate");
        console.Error.ShouldContain("Not safe to stop only: only 0 of 1 voters");
        (await console.RunAsync("safe", "--stop", "only, a&b", "--wait", "1h")).ShouldBe(ExitCode.NotFound);
        console.Error.ShouldContain("is named a&b; known names:");
        (await console.RunAsync("safe", "--stop", ",")).ShouldBe(ExitCode.Usage);
    }

    [Fact]
    public async Task InstancesNeeded_OnlyWithATarget_IsAFieldAndAMetric()
    {
        using var client = new HttpClient();
        (await client.GetStringAsync($"http://{http}/metrics")).ShouldNotContain("divvy_instances_needed{");

        (await console.RunAsync("ns", "change", "default", "--target-requests", "500")).ShouldBe(ExitCode.Ok, console.Error);

        (await JsonAsync("ns", "show", "default")).GetProperty("instancesNeeded").GetInt32().ShouldBe(2);
        await Eventually.HoldsAsync(async () => (await client.GetStringAsync($"http://{http}/metrics"))
            .ShouldMatch("divvy_instances_needed{[^}]*namespace=\"default\"[^}]*} 2"));
        (await console.RunAsync("ns", "change", "default", "--target-busy", "-1")).ShouldBe(ExitCode.Usage);
    }

    [Fact]
    public async Task Approve_Required_IsASettingOfTheNamespace()
    {
        (await JsonAsync("approve", "--require", "on", "--yes")).GetProperty("required").GetBoolean().ShouldBeTrue();
        (await JsonAsync("ns", "show", "default")).GetProperty("approval").GetBoolean().ShouldBeTrue();
    }

    [Fact]
    public async Task ListedShards_AddedAndFinished_ComeAndGo()
    {
        (await console.RunAsync("namespace", "create", "streams", "--layout", "listed")).ShouldBe(ExitCode.Ok, console.Error);
        (await console.RunAsync("shard", "add", "x", "y", "--parent", "old", "-n", "streams"))
            .ShouldBe(ExitCode.Ok, console.Error);

        (await JsonAsync("ns", "show", "streams")).GetProperty("shards").GetInt32().ShouldBe(2);
        (await JsonAsync("shards", "show", "x", "-n", "streams")).GetProperty("parents")[0].GetString().ShouldBe("old");
        (await console.RunAsync("shards", "finish", "x", "-n", "streams")).ShouldBe(ExitCode.Ok, console.Error);
        (await JsonAsync("shards", "list", "-n", "streams")).GetArrayLength().ShouldBe(1, "nobody owned it");
        var again = await JsonAsync("shards", "add", "x", "-n", "streams");
        again.GetProperty("shards")[0].GetProperty("outcome").GetString().ShouldBe("finished");
        (await console.RunAsync("shards", "add", "x")).ShouldBe(ExitCode.Conflict);
        console.Error.ShouldContain("layout 'listed'");
    }

    [Fact]
    public async Task NamespaceCreate_ItExists_IsAConflict()
    {
        (await console.RunAsync("ns", "create", "default")).ShouldBe(ExitCode.Conflict);
        console.Error.ShouldContain("default");
    }

    [Theory]
    [InlineData("ns show nowhere")]
    [InlineData("shards list -n nowhere")]
    [InlineData("shards show nothing")]
    [InlineData("instances list -n nowhere")]
    [InlineData("events -n nowhere")]
    [InlineData("plan -n nowhere")]
    [InlineData("pin nothing --to anybody")]
    [InlineData("unpin nothing")]
    public async Task AnyVerb_OnWhatDoesNotExist_IsNotFound(string line)
    {
        (await console.RunAsync(line.Split(' '))).ShouldBe(ExitCode.NotFound, console.Output);
        console.Error.ShouldStartWith("divvy: ");
    }

    [Theory]
    [InlineData("ns list", "NAMESPACE")]
    [InlineData("ns show default", "SETTING")]
    [InlineData("shards list", "SHARD")]
    [InlineData("instances list", "INSTANCE")]
    [InlineData("events", "NUMBER")]
    [InlineData("plan", "shards, balanced")]
    public async Task EveryList_AsATable_HasItsHeader(string line, string header)
    {
        (await console.RunAsync(line.Split(' '))).ShouldBe(ExitCode.Ok, console.Error);
        console.Output.ShouldContain(header);
    }

    private async Task<JsonElement> JsonAsync(params string[] arguments)
    {
        var asked = new CapturedConsole().With("DIVVY_SERVER", http);
        (await asked.RunAsync([.. arguments, "-o", "json"])).ShouldBe(ExitCode.Ok, asked.Error);
        return JsonDocument.Parse(asked.Output).RootElement.Clone();
    }
}
