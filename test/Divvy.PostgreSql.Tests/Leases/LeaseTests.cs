using System.Net;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Divvy.TestKit.Databases;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Divvy.PostgreSql.Tests.Leases;

/// <summary>Clusters and real databases that do not belong together (docs/design/database.md).</summary>
[Trait("Category", "Slow")]
public sealed class LeaseTests(Postgres postgres) : IClassFixture<Postgres>, IAsyncLifetime
{
    private readonly string database = Owners.NewSchema();
    private readonly Owners parts = new();

    private string Connection => $"{postgres.Connection};Database={database}";

    public Task InitializeAsync() => postgres.AskAsync($"CREATE DATABASE {database}");

    public async Task DisposeAsync() => await parts.DisposeAsync();

    [InstalledFact("initdb")]
    public async Task SecondCluster_WaitsWhileTheFirstRuns_AndThenSucceedsIt()
    {
        var (blue, green) = (await StartClusterAsync(2), await StartClusterAsync(3));
        var first = await StartAsync(blue, Connection);
        await first.AddAsync();

        var second = await StartAsync(green, Connection);

        await second.HealthSaysAsync("Another cluster, named 'Shop', uses namespace game");
        (await first.AddAsync(), second.CountOwned()).ShouldBe((2, 0));
        await blue.EndInstanceAsync(first, isKilled: true);
        (await second.AddAsync()).ShouldBe(3);
    }

    [InstalledFact("initdb")]
    public async Task SecondCluster_WithAnotherName_NeedsAnOperator()
    {
        var blue = await StartClusterAsync(2);
        await AddAndStopAsync(blue, expected: 1);
        await LeasesOf(Connection).ReleaseAsync(blue.Server.Mirror.Current.Cluster.Id, default);

        var laptop = await StartAsync(await StartClusterAsync(2), Connection, "Laptop");

        await laptop.HealthSaysAsync("belongs to the cluster 'Shop', and this one is named 'Laptop'");
        await LeasesOf(Connection).AllowAsync("game", "Laptop", default);
        (await laptop.AddAsync()).ShouldBe(2);
    }

    [InstalledFact("initdb")]
    public async Task SupersededCluster_ReachesItsDatabaseAgain_ServesNoReads()
    {
        var tunnel = parts.Own(new TcpTunnel(postgres.Port));
        var first = await StartAsync(await StartClusterAsync(2), Through(tunnel));
        await first.AddAsync();
        tunnel.Break();
        var second = await StartAsync(await StartClusterAsync(2), Connection);
        (await second.AddAsync()).ShouldBe(2);

        tunnel.Restore();

        await first.HealthSaysAsync("Another cluster");
        await Eventually.Until(() => first.CountOwned() == 0, "the end of its shards");
        (await first.SendAsync(HttpMethod.Get)).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        (await second.AddAsync()).ShouldBe(3);
    }

    [InstalledFact("initdb")]
    public async Task Instance_WithAnotherDatabase_ServesNothingAndIsReported()
    {
        var cluster = await StartClusterAsync(2);
        var right = await StartAsync(cluster, Connection);
        await right.AddAsync();
        await postgres.AskAsync($"CREATE DATABASE {database}_other");

        var wrong = await StartAsync(cluster, $"{Connection}_other");

        await wrong.HealthSaysAsync("This is not the database that the cluster uses");
        await Eventually.Until(
            () => cluster.Server.Mirror.Current.Get("game").Instances.Values.Any(instance => instance.Record.Database?.GivesUp == true),
            "its report");
        await LocalCluster.SettledAsync([right], 2);
        (await wrong.AddAsync(), wrong.CountOwned()).ShouldBe((2, 0));
    }

    [InstalledFact("initdb")]
    public async Task RestoredBackup_IsNoticedAfterARestart_AndServedOnceItIsAccepted()
    {
        var cluster = await StartClusterAsync(2);
        await AddAndStopAsync(cluster, expected: 1);
        await postgres.AskAsync($"SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE datname = '{database}'");
        await postgres.AskAsync($"CREATE DATABASE {database}_backup TEMPLATE {database}");
        await AddAndStopAsync(cluster, expected: 2);

        var restored = await StartAsync(cluster, $"{Connection}_backup");

        await restored.HealthSaysAsync("The database is older than the last writes");
        restored.CountOwned().ShouldBe(0);
        await LeasesOf($"{Connection}_backup").AcceptAsync("game", default);
        (await restored.AddAsync()).ShouldBe(2);
        await (await StartAsync(cluster, Connection)).HealthSaysAsync("The database is older");
    }

    [InstalledFact("initdb")]
    public async Task Schema_ThatIsDroppedUnderAnInstance_IsReported_AlsoWhenItIsCreatedAgain()
    {
        var cluster = await StartClusterAsync(2);
        var running = await StartAsync(cluster, Connection);
        await running.AddAsync();

        await using (var source = NpgsqlDataSource.Create(Connection))
        await using (var drop = source.CreateCommand("DROP SCHEMA divvy CASCADE"))
            await drop.ExecuteNonQueryAsync();

        await running.HealthSaysAsync("cannot use its database");
        var started = await StartAsync(cluster, Connection);
        await started.HealthSaysAsync("This is not the database that the cluster uses");
        await running.HealthSaysAsync("This is not the database that the cluster uses");
        await Eventually.Until(() => running.CountOwned() + started.CountOwned() == 0, "the end of their shards");
    }

    [InstalledFact("initdb")]
    public async Task Instance_ThatAloneLosesTheDatabase_GivesUpItsShardsAndGetsThemBack()
    {
        var cluster = await StartClusterAsync(2);
        var tunnel = parts.Own(new TcpTunnel(postgres.Port));
        var (near, far) = (await StartAsync(cluster, Connection), await StartAsync(cluster, Through(tunnel)));
        await LocalCluster.SettledAsync([near, far], 2);

        tunnel.Freeze();

        await LocalCluster.SettledAsync([near], 2);
        foreach (var key in Enumerable.Range(0, 8))
            (await far.AddAsync($"{key}")).ShouldBe(1);
        tunnel.Thaw();
        await LocalCluster.SettledAsync([near, far], 2);
    }

    [InstalledFact("initdb")]
    public async Task Instances_ThatAllLoseTheDatabase_KeepTheirShards()
    {
        var cluster = await StartClusterAsync(2);
        var tunnel = parts.Own(new TcpTunnel(postgres.Port));
        WebApplication[] both = [await StartAsync(cluster, Through(tunnel)), await StartAsync(cluster, Through(tunnel))];
        await LocalCluster.SettledAsync(both, 2);
        var before = Generations();
        // The outage lasts until an instance of another cluster, which is alone in its loss, has given up.
        var witnesses = await StartClusterAsync(2);
        await postgres.AskAsync($"CREATE DATABASE {database}_other");
        var near = await StartAsync(witnesses, $"{Connection}_other");
        await LocalCluster.SettledAsync([near, await StartAsync(witnesses, $"{Through(tunnel)}_other")], 2);

        tunnel.Break();
        await LocalCluster.SettledAsync([near], 2);
        tunnel.Restore();

        (await both[0].AddAsync()).ShouldBe(1);
        Generations().ShouldBe(before);

        List<long> Generations() => [.. cluster.Server.Mirror.Current.Get("game").Shards.Values.Select(shard => shard.Record.Generation.Value)];
    }

    [InstalledFact("initdb")]
    public async Task ConnectionString_AddedToARunningCluster_EndsTheWritesToTheEmbeddedStore()
    {
        var cluster = await StartClusterAsync(2);
        var embedded = await StartAsync(cluster, "");
        await LocalCluster.SettledAsync([embedded], 2);

        var changed = await StartAsync(cluster, Connection);

        await LocalCluster.SettledAsync([embedded, changed], 2);
        var responses = await Task.WhenAll(Enumerable.Range(0, 16).Select(key => Record.ExceptionAsync(() => AddAtOwnerAsync($"{key}"))));
        responses.Count(failure => failure?.Message.Contains("keeps its values in a database") == true).ShouldBeInRange(1, 15);
        await cluster.EndInstanceAsync(embedded, isKilled: false);
        foreach (var (key, failure) in responses.Index())
            (await changed.AddAsync($"{key}")).ShouldBe(failure is null ? 2 : 1);

        Task AddAtOwnerAsync(string key)
        {
            var stores = new[] { embedded, changed }.Select(app => app.Services.GetRequiredService<ShardStore>());
            return stores.Single(store => Record.Exception(() => store.Contains(key)) is null).UpdateAsync<int>(key, count => count + 1);
        }
    }

    private static Task<WebApplication> StartAsync(LocalCluster cluster, string connection, string clusterName = "Shop")
    {
        var builder = TestApplication.CreateBuilder();
        foreach (var (name, value) in new[]
        {
            ("Servers", $"{cluster.Address}"), ("InstanceId", $"{Guid.NewGuid():N}"), ("DrainTimeout", "00:00:01"),
            ("DrainLinger", "00:00:00"), ("Store:ConnectionString", connection), ("Store:ClusterName", clusterName),
        })
            builder.Configuration[$"Divvy:{name}"] = value;
        builder.Services.AddShardStore("game").AddHealthChecks().AddShardHost();
        return cluster.RunAsync(builder, Scores.Map);
    }

    private string Through(TcpTunnel tunnel) => $"{Postgres.ConnectionTo($"127.0.0.1:{tunnel.Port}")};Database={database}";

    private LeaseTable LeasesOf(string connection) => parts.Connect(connection, "divvy").Leases;

    private async Task<LocalCluster> StartClusterAsync(int shards) => parts.Own(await LocalCluster.StartAsync("game", shards));

    private async Task AddAndStopAsync(LocalCluster cluster, int expected)
    {
        var instance = await StartAsync(cluster, Connection);
        (await instance.AddAsync()).ShouldBe(expected);
        await cluster.EndInstanceAsync(instance, isKilled: false);
    }
}
