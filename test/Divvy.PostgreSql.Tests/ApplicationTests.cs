using System.Net;
using Divvy.Client.AspNetCore;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Divvy.TestKit.Databases;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Divvy.PostgreSql.Tests;

/// <summary>Applications with a server, HTTP and a real PostgreSQL.</summary>
[Trait("Category", "Slow")]
public sealed class ApplicationTests(Postgres postgres) : IClassFixture<Postgres>, IAsyncLifetime
{
    private readonly string schema = Owners.NewSchema();
    private readonly HttpClient http = new();
    private LocalCluster cluster = null!;

    public async Task InitializeAsync() => cluster = await LocalCluster.StartAsync("game", 2);

    public async Task DisposeAsync()
    {
        http.Dispose();
        await cluster.DisposeAsync();
    }

    [InstalledFact("initdb")]
    public async Task Database_ConfiguredInAnyWay_IsSharedAsShardsMove()
    {
        Action<WebApplicationBuilder>[] ways =
        [
            UseDatabase,
            builder => (builder.Configuration["ConnectionStrings:shop"], builder.Configuration["Divvy:Store:ConnectionString"]) = (postgres.Connection, "shop"),
            builder => builder.Services.AddPostgreSqlShardStore().AddSingleton(_ => NpgsqlDataSource.Create(postgres.Connection)),
            builder => builder.Services.AddPostgreSqlShardStore("shop").AddKeyedSingleton("shop", (_, _) => NpgsqlDataSource.Create(postgres.Connection)),
        ];
        WebApplication? former = null;

        foreach (var (index, way) in ways.Index())
        {
            var next = await StartAsync(way);
            if (former is not null)
                await cluster.EndInstanceAsync(former, isKilled: false);
            await LocalCluster.SettledAsync([former = next], 2);
            (await AddAsync(next)).ShouldBe((HttpStatusCode.OK, $"{index + 1}"));
        }

        (await postgres.AskAsync($"SELECT value FROM {schema}.state")).ShouldBe("4");
    }

    [InstalledFact("initdb")]
    public async Task Move_OnDemand_SendsTheWarmKeysToTheNextOwner()
    {
        var former = await StartAsync(OnDemand);
        await LocalCluster.SettledAsync([former], 2);
        string[] keys = [.. Enumerable.Range(0, 16).Select(number => $"{number}")];
        foreach (var key in keys)
            await AddAsync(former, key);

        // One of the two shards moves. The former owner stays, so that its note cannot be cut off.
        var next = await StartAsync(OnDemand);

        var shards = next.Services.GetRequiredKeyedService<OpenShards>("game");
        await Eventually.Until(() => shards.All.Any(), "the shard");
        var moved = shards.All.Single();
        var expected = keys.Where(key => moved.Shard.Range.Contains(KeyHash.Of(key))).Order().ToList();
        expected.ShouldNotBeEmpty();
        await Eventually.Until(
            () => moved.Loader!.Warmest(keys.Length).Order().SequenceEqual(expected), $"the warm keys {string.Join(", ", expected)}");

        void OnDemand(WebApplicationBuilder builder)
        {
            UseDatabase(builder);
            builder.Configuration["Divvy:Store:Loading"] = "OnDemand";
        }
    }

    [InstalledFact("initdb")]
    public async Task Engine_ChangedWithoutMovingTheValues_ServesNothingAndSaysWhy()
    {
        var embedded = await StartAsync(_ => { });
        await LocalCluster.SettledAsync([embedded], 2);
        await AddAsync(embedded);
        await cluster.EndInstanceAsync(embedded, isKilled: false);

        var changed = await StartAsync(UseDatabase);

        await changed.HealthSaysAsync("divvy values export");
        changed.CountOwned().ShouldBe(0);
    }

    [InstalledFact("initdb")]
    public async Task Instance_WithoutTheDatabaseOfItsNamespace_ServesNothingAndSaysWhy()
    {
        await LocalCluster.SettledAsync([await StartAsync(UseDatabase)], 2);

        var forgetful = await StartAsync(_ => { });

        await forgetful.HealthSaysAsync("set Divvy:Store:ConnectionString");
        forgetful.CountOwned().ShouldBe(0);
    }

    [InstalledFact("initdb")]
    public async Task Start_WrongPassword_Fails() => await Owners.FailsAsync(
        StartAsync(builder => builder.Services.AddPostgreSqlShardStore(postgres.Connection + ";Username=stranger;Password=wrong")),
        ShardStoreFailure.Refused, "user or password");

    [InstalledFact("initdb")]
    public async Task Outage_OwnerStopsMeanwhile_ItsShardsWaitWithoutFailingAndRequestsHearWhy()
    {
        var former = await StartAsync(UseDatabase);
        await LocalCluster.SettledAsync([former], 2);
        await AddAsync(former);
        await postgres.StopAsync(isCrash: true);
        WebApplication next;
        try
        {
            await cluster.EndInstanceAsync(former, isKilled: false);
            next = await StartAsync(UseDatabase);
            await next.HealthSaysAsync("PostgreSQL cannot be reached");

            var (status, body) = await AddAsync(next);

            status.ShouldBe(HttpStatusCode.ServiceUnavailable);
            body.ShouldContain("PostgreSQL cannot be reached");
            next.GetHost().Shards.ShouldAllBe(shard => shard.Failures == 0);
        }
        finally
        {
            await postgres.StartAsync();
        }

        await LocalCluster.SettledAsync([next], 2);
        (await AddAsync(next)).ShouldBe((HttpStatusCode.OK, "2"));
    }

    private void UseDatabase(WebApplicationBuilder builder) => builder.Services.AddPostgreSqlShardStore(postgres.Connection);

    private Task<WebApplication> StartAsync(Action<WebApplicationBuilder> configure)
    {
        var builder = TestApplication.CreateBuilder();
        foreach (var (name, value) in new[]
        {
            ("Servers", $"{cluster.Address}"), ("InstanceId", $"{Guid.NewGuid():N}"), ("Store:Schema", schema),
            ("DrainTimeout", "00:00:01"), ("DrainLinger", "00:00:00"),
        })
            builder.Configuration[$"Divvy:{name}"] = value;
        builder.Services.AddShardStore("game").AddHealthChecks().AddShardHost();
        configure(builder);
        return cluster.RunAsync(builder, app => app
            .MapPost("/{key}", (string key, ShardStore store) => store.UpdateAsync<int>(key, count => count + 1)).RequireShard("key"));
    }

    private async Task<(HttpStatusCode Status, string Body)> AddAsync(WebApplication app, string key = "ann")
    {
        using var response = await http.PostAsync($"{app.Urls.First()}/{key}", null);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
