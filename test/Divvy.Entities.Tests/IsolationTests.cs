using System.Data.Common;
using System.Diagnostics;
using System.Globalization;
using Divvy.Entities.Tests.Fixtures;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>What a turn sees of its caller and of other turns (E14).</summary>
[Trait("Category", "Slow")]
public sealed class IsolationTests
{
    [Fact]
    public async Task Turn_OfALocalOrRemoteCallerOrATimer_SeesNothingAmbient()
    {
        await using var world = await Web.StartAsync(
            routes => routes.MapPost("/edit", (EntityClient entities) =>
            {
                Document.Tenant.Value = "a tenant";
                CultureInfo.CurrentCulture = new("");
                using var activity = new Activity("request").AddBaggage("user", "ann").Start();
                return entities.Get<Document>("k").EditAsync();
            }),
            more: services => services.AddHttpContextAccessor().AddScoped<CurrentUser>().AddEntity<Document>());

        foreach (var instance in world.Cluster.Instances.OrderBy(one => one != world.Cluster.OwnerOf("k")))
            (await Web.PostAsync(instance, "/edit", "", "Login: sub=ann")).ShouldBe("200 nothing");
        await world.AdvanceAsync(TimeSpan.FromSeconds(1));

        (await world.ClientFor("k").Get<Document>("k").SavedAsync()).ShouldBe(["nothing"]);
    }

    [Fact]
    public async Task Reads_ThatRunSideBySide_EachHaveTheirOwnDbContext()
    {
        using var directory = new TempDirectory();
        await using var world = await StartShopAsync(directory);
        var product = world.ClientFor("k").Get<Product>("k");
        await product.ReviewAsync(saves: true);
        var held = world.Script.Hold("query");

        var reads = Enumerable.Range(0, 20).Select(number => number % 2 == 0 ? product.CountAsync() : product.CountByParameterAsync()).ToList();
        await Eventually.Until(() => world.Script.RunsOf("query") >= 1 + reads.Count || reads.Exists(read => read.IsFaulted), "all queries");
        held.SetResult();

        (await Task.WhenAll(reads)).ShouldAllBe(count => count == 1);
    }

    [Fact]
    public async Task DbContext_OfATurn_EndsWithIt_AndTheStateDoesNot()
    {
        using var directory = new TempDirectory();
        await using var world = await StartShopAsync(directory);
        var product = world.ClientFor("k").Get<Product>("k");

        await product.ReviewAsync(saves: false);
        (await product.ReviewAsync(saves: true)).ShouldBe(2);

        (await product.CountAsync()).ShouldBe(1);
        Scoped.Disposed.ShouldContainKey((await world["k"].ScopeAsync()).Id);
    }

    [Fact]
    public async Task State_OfAClassWithAnObjectForEachTurn_KeepsItsUnknownMembersUntilItIsCleared()
    {
        await using var world = await World.StartAsync(1);
        await world.WriteAsync("k", nameof(Probe), new("""{"items":[],"tier":"gold"}"""u8.ToArray(), 0));

        await world["k"].AppendAsync("a");
        await world["k"].AppendAsync("b");
        Stored().ShouldBe("""{"items":["a","b"],"tier":"gold"}""");
        await world["k"].RestartAsync("c");

        Stored().ShouldBe("""{"items":["c"]}""");

        string Stored() => System.Text.Encoding.UTF8.GetString(world.ShardsOf("k").Require(Core.Keys.KeyHash.Of("k")).Read(new("k", nameof(Probe)))!.Bytes);
    }

    [Fact]
    public async Task Object_WithOnlySingletons_IsKeptBetweenTurns()
    {
        await using var world = await World.StartAsync(1, more: services => services.AddEntity<Kept>());
        var kept = world.ClientFor("k").Get<Kept>("k");

        (await kept.TouchAsync()).ShouldBe(await kept.TouchAsync());
    }

    private static async Task<World> StartShopAsync(TempDirectory directory)
    {
        var world = await World.StartAsync(1, more: services => services.AddEntity<Product>().AddDbContext<ShopContext>((provider, options) => options
            .UseSqlite($"Data Source={Path.Combine(directory.Path, "shop.db")};Pooling=False")
            .AddInterceptors(new ScriptedQueries(provider.GetRequiredService<Script>()))));
        await using var scope = world.Cluster.Instances[0].Services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<ShopContext>().Database.EnsureCreatedAsync();
        return world;
    }

    private sealed class ScriptedQueries(Script script) : DbCommandInterceptor
    {
        public override async ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
            DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result, CancellationToken cancellationToken = default)
        {
            await script.RunAsync("query", cancellationToken);
            return result;
        }
    }
}

public sealed class CurrentUser(IHttpContextAccessor http)
{
    public string? Request { get; } = http.HttpContext?.Request.Path;
}

public sealed class Document(CurrentUser user) : Entity<List<string>>
{
    public static AsyncLocal<string> Tenant { get; } = new();

    public string Edit()
    {
        Schedule<Document>("save", TimeSpan.FromSeconds(1)).Store();
        return Seen();
    }

    public void Store() => State.Add(Seen());

    [ReadOnly]
    public List<string> Saved() => State;

    private string Seen()
    {
        var culture = CultureInfo.CurrentCulture.IsReadOnly ? null : "a culture";
        return user.Request ?? Tenant.Value ?? culture ?? Activity.Current?.GetBaggageItem("user") ?? "nothing";
    }
}

public sealed class Review
{
    public int Id { get; set; }
}

public sealed class ShopContext(DbContextOptions<ShopContext> options) : DbContext(options)
{
    public DbSet<Review> Reviews => Set<Review>();
}

public sealed class Product(ShopContext db) : Entity<int>
{
    public async Task<int> Review(bool saves, [FromServices] ShopContext same)
    {
        same.ShouldBeSameAs(db);
        db.Reviews.Add(new());
        if (saves)
            await db.SaveChangesAsync();
        return ++State;
    }

    [ReadOnly]
    public Task<int> Count() => db.Reviews.CountAsync();

    [ReadOnly]
    public Task<int> CountByParameter([FromServices] ShopContext own, CancellationToken cancellationToken) => own.Reviews.CountAsync(cancellationToken);
}
