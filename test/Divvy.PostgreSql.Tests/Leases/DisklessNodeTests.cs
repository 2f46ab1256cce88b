using System.Text.Json.Nodes;
using Divvy.Node;
using Divvy.Server;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Divvy.TestKit.Databases;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.PostgreSql.Tests.Leases;

/// <summary>Nodes that are told nothing but a connection string (D5). <c>bench/postgres</c> also kills them.</summary>
[Trait("Category", "Slow")]
public sealed class DisklessNodeTests(Postgres postgres) : IClassFixture<Postgres>, IAsyncLifetime
{
    private readonly string schema = Owners.NewSchema();
    private readonly Owners parts = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await parts.DisposeAsync();

    [InstalledFact("initdb")]
    public async Task Nodes_ScaledToZeroAndBack_KeepValuesAndNamespaceSettings()
    {
        var admin = FreePort.Probe();
        var space = $"http://127.0.0.1:{admin}/api/v1/namespaces/game";
        using var http = new HttpClient();
        var first = await Task.WhenAll(StartAsync($"Node:Admin={admin}"), StartAsync(), StartAsync());
        await LocalCluster.SettledAsync(first, 6);
        first.Select(node => NodeOf(node).ClusterId).Distinct().ShouldHaveSingleItem();
        (await first[1].AddAsync()).ShouldBe(1);
        (await http.PatchAsJsonAsync(space, new { maxMovesInFlight = 37 })).EnsureSuccessStatusCode();
        (await ReadSettingsAsync()).ShouldContain(":37");

        await Task.WhenAll(first.Select(node => node.StopAsync()));
        var second = await StartAsync($"Node:Admin={admin}");

        (await second.AddAsync()).ShouldBe(2);
        ((int)JsonNode.Parse(await http.GetStringAsync(space))!["maxMovesInFlight"]!).ShouldBe(37);
        Directory.Exists("divvy-data").ShouldBeFalse();
    }

    [InstalledFact("initdb")]
    public async Task Resume_AfterAnAcceptanceWithAPause_IsInTheDatabaseWhenItIsAcknowledged()
    {
        var admin = FreePort.Probe();
        var space = $"http://127.0.0.1:{admin}/api/v1/namespaces/game";
        using var http = new HttpClient();
        await (await StartAsync($"Node:Admin={admin}")).AddAsync();
        await postgres.AskAsync($"UPDATE {schema}.clusters SET awaits_epoch = true, is_paused = true");
        await Eventually.Until(async () => (await ReadSettingsAsync()).Contains("pauses"), "the saved pause");

        (await http.DeleteAsync($"{space}/pause")).EnsureSuccessStatusCode();

        (await postgres.AskAsync($"SELECT is_paused FROM {schema}.clusters")).Trim().ShouldBe("f");
        (await ReadSettingsAsync()).ShouldNotContain("pauses");
        (await http.PatchAsJsonAsync(space, new { shards = 12 })).EnsureSuccessStatusCode();
        (await ReadSettingsAsync()).ShouldContain(":12");
    }

    [InstalledFact("initdb")]
    public async Task Node_WhoseSchemaAnotherNodeCreatesAgain_TakesNoShard_AndTheClusterIsNotSafe()
    {
        var admin = FreePort.Probe();
        using var http = new HttpClient();
        var survivor = await StartAsync();
        await survivor.AddAsync();
        await postgres.AskAsync($"ALTER SCHEMA {schema} RENAME TO {schema}_before");

        await StartAsync($"Node:Admin={admin}");

        await Eventually.HoldsAsync(async () =>
            (await http.GetStringAsync($"http://127.0.0.1:{admin}/api/v1/safety")).ShouldContain("may be serving an empty one"));
        survivor.CountOwned().ShouldBe(0);
    }

    [InstalledFact("initdb")]
    public async Task Node_TakesItsSecretFromTheDatabase_AndRejectsStrangers()
    {
        var node = await StartAsync();
        using var http = new HttpClient();

        await Should.ThrowAsync<HttpRequestException>(http.GetStringAsync($"http://{NodeOf(node).Address}{ShardNode.GreetingPath}"));

        var joined = await StartAsync($"Node:Secret={await postgres.AskAsync($"SELECT secret FROM {schema}.node_secret")}");
        NodeOf(joined).ClusterId.ShouldBe(NodeOf(node).ClusterId);
    }

    [InstalledFact("initdb")]
    public async Task Node_OfAnotherEnvironment_FailsToStartAndDisturbsNothing()
    {
        var production = await StartAsync();
        await production.AddAsync();

        var failure = await Should.ThrowAsync<ShardServerException>(StartAsync("Store:ClusterName=Shop/Development"));

        failure.Message.ShouldContain("this one is named 'Shop/Development'");
        (await production.AddAsync()).ShouldBe(2);
        NodeOf(production).Members.ShouldHaveSingleItem();
    }

    [InstalledFact("initdb")]
    public async Task Password_RotatedInTheConfiguration_NeedsNoRestart()
    {
        await postgres.AskAsync($"CREATE ROLE {schema} SUPERUSER LOGIN PASSWORD 'old'");
        var node = await StartAsync($"Store:ConnectionString={ConnectionWith("old")}");
        (await node.AddAsync()).ShouldBe(1);

        node.Configuration["Divvy:Store:ConnectionString"] = ConnectionWith("new");
        await RotateAsync();

        (await node.AddAsync()).ShouldBe(2);
        var joined = await StartAsync($"Store:ConnectionString={ConnectionWith("new")}");
        NodeOf(joined).ClusterId.ShouldBe(NodeOf(node).ClusterId);
    }

    [InstalledFact("initdb")]
    public async Task User_ThatIsDroppedAfterItsSuccessorHasArrived_FailsNoWrite()
    {
        await postgres.AskAsync($"""
            CREATE ROLE {schema} SUPERUSER LOGIN PASSWORD 'old'; CREATE ROLE {schema}_next SUPERUSER LOGIN PASSWORD 'new'
            """);
        // Another user owns the tables. Reassigning them locks each in turn, which can deadlock with a running node.
        await (await StartAsync()).StopAsync();
        var node = await StartAsync($"Store:ConnectionString={ConnectionWith("old")}");
        (await node.AddAsync()).ShouldBe(1);

        node.Configuration["Divvy:Store:ConnectionString"] = $"{ConnectionWith("new")};Username={schema}_next";
        await postgres.AskAsync($"DROP ROLE {schema}");

        (await node.AddAsync()).ShouldBe(2);
    }

    [InstalledFact("initdb")]
    public async Task Password_ThatReachesItsFileAfterTheLeaseHasEnded_NeedsNoRestart()
    {
        using var directory = new TempDirectory();
        var file = directory.File("connection");
        await postgres.AskAsync($"CREATE ROLE {schema} SUPERUSER LOGIN PASSWORD 'old'");
        await File.WriteAllTextAsync(file, ConnectionWith("old"));
        var node = await StartAsync("Store:ConnectionString=", $"Store:ConnectionStringFile={file}");
        (await node.AddAsync()).ShouldBe(1);

        File.Delete(file);
        await RotateAsync();
        await Eventually.Until(
            async () => await postgres.AskAsync($"SELECT heartbeat < now() - interval '12 seconds' FROM {schema}.clusters") == "t", "the end of the lease");
        await File.WriteAllTextAsync(file, ConnectionWith("new") + "\n");

        await Eventually.HoldsAsync(async () => (await node.AddAsync()).ShouldBe(2));
    }

    [InstalledFact("initdb")]
    public async Task Nodes_WithSerializableAsTheDefaultIsolation_LoseNoWrite()
    {
        await postgres.AskAsync($"CREATE ROLE {schema} SUPERUSER LOGIN PASSWORD 'old'");
        await postgres.AskAsync($"ALTER ROLE {schema} SET default_transaction_isolation = 'serializable'");
        var setting = $"Store:ConnectionString={ConnectionWith("old")}";
        var nodes = await Task.WhenAll(StartAsync(setting), StartAsync(setting));
        await LocalCluster.SettledAsync(nodes, 6);

        await Task.WhenAll(Enumerable.Range(0, 40).Select(number => nodes[number % 2].AddAsync()));
        await nodes[0].StopAsync();

        (await nodes[1].AddAsync()).ShouldBe(41);
    }

    [Theory]
    [InlineData("Node:Peers=7400,7401", "excludes Peers")]
    [InlineData("Store:ConnectionString=", "would lose the values of namespace game")]
    public async Task Diskless_WithASettingThatNeedsADisk_IsRejected(string setting, string cause) =>
        (await Should.ThrowAsync<ShardServerException>(() => StartAsync("Node:Diskless=true", setting))).Message.ShouldContain(cause);

    private static ShardNode NodeOf(WebApplication node) => node.Services.GetRequiredService<ShardNode>();

    private string ConnectionWith(string password) => $"{Postgres.ConnectionTo($"127.0.0.1:{postgres.Port}", schema)};Password={password}";

    private Task<string> ReadSettingsAsync() => postgres.AskAsync($"SELECT convert_from(settings, 'UTF8') FROM {schema}.clusters");

    private async Task RotateAsync()
    {
        await postgres.AskAsync($"ALTER ROLE {schema} PASSWORD 'new'");
        await postgres.AskAsync($"SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE usename = '{schema}'");
    }

    private async Task<WebApplication> StartAsync(params string[] settings)
    {
        var builder = TestApplication.CreateBuilder();
        string[] usual =
        [
            $"Store:ConnectionString={postgres.Connection}", $"Store:Schema={schema}", "Node:Shards=6", $"Node:Port={FreePort.Probe()}",
            "Node:SessionTtl=10s", "Node:ElectionTimeout=2s", "DrainTimeout=00:00:01", "DrainLinger=00:00:00",
        ];
        foreach (var setting in usual.Concat(settings).Select(setting => setting.Split('=', 2)))
            builder.Configuration[$"Divvy:{setting[0]}"] = setting[1];
        builder.AddShardNode("game");
        var app = parts.Own(builder.Build());
        Scores.Map(app);
        await app.StartAsync().Within("the node's start");
        return app;
    }
}
