using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;
using Divvy.Cli.Tests.Values;
using Divvy.Client.Storage;
using Divvy.Commands.Output;
using Divvy.Entities;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Cli.Tests.Migrations;

[Trait("Category", "Slow")]
public sealed class RewriteCommandTests
{
    private const string Command = "shapes rewrite -n default --share 100";

    [Theory]
    [InlineData(ValueLoading.Resident)]
    [InlineData(ValueLoading.OnDemand)]
    public async Task Rewrite_ConvertsEveryPlace_BesideCalls_AndKeepsTheirChanges(ValueLoading loading)
    {
        await using var cluster = await StockAsync();
        var later = await ServeLaterAsync(cluster, store => Migrate(store).Loading = loading);
        var stall = Get<LaterStall>(later, "paged");

        var rewrite = cluster.RunAsync(Command);
        var added = 0;
        for (; !rewrite.IsCompleted; added++)
            await stall.AddAsync();

        (await rewrite).ShouldContain("Stored replies can still hold a former form of the result of Stall.Reprice.");
        var counts = Regex.Matches(await cluster.RunAsync("shapes migrations -n default"), @": ([\d,]+)\.");
        counts.Select(count => count.Groups[1].Value).ShouldBe(["0", "0", "0", "0", "0"]);
        (await stall.SumAsync()).ShouldBe(0.03m + (1999 * 2000 / 2 / 100m) + (2 * added));
        (await cluster.RunAsync(Command)).ShouldContain("Rewrote 0 values");
    }

    [Fact]
    public async Task Rewrite_OfValuesThatAMigrationRejects_NamesOne_AndDoesTheOthers()
    {
        await using var cluster = await StockAsync();
        await ServeLaterAsync(cluster, store => store.AddMigration<CentPrice, EuroPrice>(
            old => old.Cents == 1500 ? throw new FormatException("No such price.") : new(old.Cents / 100m)));

        var said = await cluster.RunAsync(Command, ExitCode.Failed);

        said.ShouldContain("2 values could not be rewritten, such as 'paged/");
        said.ShouldContain("No such price");
        (await cluster.RunAsync("shapes migrations -n default")).ShouldContain("In the state of Stall: 0.");
    }

    [Fact]
    public async Task Rewrite_ThatCannotBeRight_NamesTheCause()
    {
        await using var cluster = await StockAsync();
        await ServeLaterAsync(cluster, store =>
            store.AddMigration<CentPrice, EuroPrice>(old => new(old.Cents / 100m), price => new((int)(price.Euros * 100))));

        (await cluster.RunAsync(Command, ExitCode.Failed)).ShouldContain("EuroPrice is still stored as CentPrice");
        (await cluster.RunAsync($"{Command} --type Price", ExitCode.Failed)).ShouldContain("the build stores no type Price");
        (await cluster.RunAsync($"{Command} --values wallet", ExitCode.Usage)).ShouldContain("NAME=TYPE");
        await cluster.RunAsync($"{Command} --token view", ExitCode.Denied);
    }

    [Fact]
    public async Task Rewrite_OfACollectionThatIsNotRecorded_NamesIt()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 2");
        cluster.ConfigureServices = services => services.AddEntity<Crate>();
        await Get<Crate>(await cluster.AddInstanceAsync("a"), "ann").AddAsync();

        (await cluster.RunAsync(Command, ExitCode.Failed)).ShouldContain("The type of the collection 'prices' is not recorded");
    }

    [Fact]
    public async Task Rewrite_OfAConstantNameThatAPatternFits_TakesTheConstant()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 2");
        cluster.ConfigureServices = services => services.AddEntity<Basket>();
        await Get<Basket>(await cluster.AddInstanceAsync("a"), "ann").AddAsync("prices");

        (await cluster.RunAsync(Command)).ShouldContain("Rewrote 0 values");
    }

    [Fact]
    public async Task Set_OfAStateWithMarks_NeedsItsExactBytes()
    {
        await using var cluster = await StockAsync();
        await ServeLaterAsync(cluster, store => Migrate(store));

        (await cluster.RunAsync("values set small {} --name Stall -n default", ExitCode.Failed)).ShouldContain("--raw --file");
        await cluster.RunAsync("values set small {} --name other -n default");
    }

    private static ShardStoreOptions Migrate(ShardStoreOptions store) => store.AddMigration<CentPrice, EuroPrice>(old => new(old.Cents / 100m));

    private static EntityRef<T> Get<T>(WebApplication app, string key)
        where T : Entity => app.Services.GetRequiredService<EntityClient>().Get<T>(key);

    private static async Task<ValueCluster> StockAsync()
    {
        var cluster = await ValueCluster.StartAsync("--shards 2");
        cluster.ConfigureServices = services => services.AddEntity<Stall>();
        var first = await cluster.AddInstanceAsync("a");
        await LocalCluster.SettledAsync([first], 2);
        await Get<Stall>(first, "small").StockAsync(2);
        await Get<Stall>(first, "paged").StockAsync(2000);
        await cluster.EndInstanceAsync(first, isKilled: false);
        return cluster;
    }

    private static async Task<WebApplication> ServeLaterAsync(ValueCluster cluster, Action<ShardStoreOptions> configure)
    {
        cluster.ConfigureStore = configure;
        cluster.ConfigureServices = services => services.AddEntity<LaterStall>();
        var app = await cluster.AddInstanceAsync("b");
        await LocalCluster.SettledAsync([app], 2);
        return app;
    }
}

public sealed class Crate : Entity
{
    public async Task Add() => await Open<CentPrice>().AddAsync(new(1));

    [SuppressMessage("Divvy", "DIVVY016", Justification = "The test needs such a collection.")]
    private EntityList<T> Open<T>() => GetList<T>("prices");
}

[SuppressMessage("Divvy", "DIVVY016", Justification = "Tests choose the names.")]
public sealed class Basket : Entity
{
    public async Task Add(string name)
    {
        await GetList<CentPrice>(name).AddAsync(new(1));
        await GetList<string>("notes").AddAsync(name);
    }
}
