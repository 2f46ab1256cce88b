using System.Text.Json;
using Divvy.Cli.Tests.Values;
using Divvy.Commands.Admin;
using Divvy.Commands.Output;
using Divvy.Entities;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Cli.Tests.Migrations;

[Trait("Category", "Slow")]
public sealed class MigrationsCommandTests
{
    private const string Command = "shapes migrations -n default";

    [Fact]
    public async Task Migrations_CountsTheFormerValuesOfEachPlace_UntilTheyAreRewritten()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 2");
        var first = await ServeAsync<Stall>(cluster, "a");
        await Get<Stall>(first, "small").StockAsync(2);
        await Get<Stall>(first, "paged").StockAsync(2000);
        await cluster.EndInstanceAsync(first, isKilled: false);
        cluster.ConfigureStore = store => store.AddMigration<CentPrice, EuroPrice>(old => new(old.Cents / 100m));
        var later = await ServeAsync<LaterStall>(cluster, "b");

        var before = await cluster.RunAsync(Command);
        await Get<LaterStall>(later, "paged").RewriteAsync();
        var after = JsonElement.Parse(await cluster.RunAsync($"{Command} -o json"));

        before.ShouldContain("""
            Values that need the migration from CentPrice to EuroPrice:
              In the state of Stall: 2.
              In the items of Stall.offers: 2,002.
              In the items of Stall.sold: 2,002.
              In the events of Stall: 2.
              In the arguments of Stall.Reprice: 2.
              In the result of Stall.Reprice: unknown
            """);
        var places = after.GetProperty("migrations")[0].GetProperty("places").EnumerateArray();
        places.Take(5).Select(place => place.GetProperty("values").GetInt32()).ShouldBe([1, 2001, 2, 2, 1]);
        (await cluster.RunAsync($"{Command} --token view", ExitCode.Denied)).ShouldNotContain("Stall");
    }

    [Fact]
    public async Task Migrations_FollowsTheDeployedBuild_ThroughARollback()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 2");
        (await cluster.RunAsync(Command)).ShouldContain("has recorded no migration");
        await cluster.EndInstanceAsync(await ServeAsync<Stall>(cluster, "a"), isKilled: false);
        cluster.ConfigureStore = store =>
            store.AddMigration<CentPrice, EuroPrice>(old => new(old.Cents / 100m), price => new((int)(price.Euros * 100)));
        var later = await ServeAsync<LaterStall>(cluster, "b");
        (await cluster.RunAsync(Command)).ShouldContain("new values are stored as CentPrice too");

        cluster.ConfigureStore = _ => { };
        await ServeAsync<Stall>(cluster, "c", beside: later);
        (await cluster.RunAsync(Command)).ShouldContain("the migration from CentPrice to EuroPrice");
        await cluster.EndInstanceAsync(later, isKilled: false);

        await Eventually.HoldsAsync(async () => (await cluster.RunAsync(Command)).ShouldContain("has recorded no migration"));
    }

    [Fact]
    public async Task Migrations_WithAWrongNameOrPort_NamesTheCause()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 2");
        var app = await cluster.AddInstanceAsync("a");
        using var client = new AdminClient(new Uri(app.Urls.Single()));

        var wrongName = await cluster.RunAsync("shapes migrations -n a/b", ExitCode.NotFound);
        var wrongPort = await Should.ThrowAsync<CommandException>(client.GetAsync<string>("namespaces/default/values/shapes", default));

        wrongName.ShouldContain("'a/b' is not the name of a namespace");
        wrongPort.Message.ShouldContain("must name the admin port");
    }

    private static EntityRef<T> Get<T>(WebApplication app, string key)
        where T : Entity => app.Services.GetRequiredService<EntityClient>().Get<T>(key);

    private static async Task<WebApplication> ServeAsync<T>(ValueCluster cluster, string id, params WebApplication[] beside)
        where T : Entity
    {
        cluster.ConfigureServices = services => services.AddEntity<T>();
        var app = await cluster.AddInstanceAsync(id);
        await LocalCluster.SettledAsync([app, .. beside], 2);
        return app;
    }
}
