using Divvy.Client.Storage;
using Divvy.Entities.Tests.Fixtures;
using Divvy.TestKit;
using Divvy.TestKit.Databases;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>Contracts, typed keys, records as state, overloads, activation and listing.</summary>
[Trait("Category", "Slow")]
public sealed class ContractTests(Postgres postgres) : IClassFixture<Postgres>
{
    [EntityKey<Guid>]
    public interface IBasket : IEntityContract<int>
    {
        [Throws<ArithmeticException>]
        int Add(int count);

        [EntityName("AddText")]
        int Add(string count);

        void Give(Guid to);

        [ReadOnly]
        Task<string> DescribeAsync();
    }

    [Fact]
    public async Task Contract_ReachesItsClass_WithItsAttributesAndEvents()
    {
        await using var world = await StartAsync();
        var (client, id, other) = (world.ClientFor(""), Guid.NewGuid(), Guid.NewGuid());
        var basket = client.Get<IBasket>(id);

        (await basket.AddAsync(1)).ShouldBe(11);
        (await client.Get<Basket>($"{id:B}".ToUpperInvariant()).AddAsync("2")).ShouldBe(13);
        await Should.ThrowAsync<ArithmeticException>(basket.AddAsync(-1));
        await basket.GiveAsync(other);
        await world.Cluster.WaitForEntitiesAsync();

        (await client.Get<IBasket>($"{other:N}").DescribeAsync()).ShouldBe($"{other} 23");
        (await basket.DescribeAsync()).ShouldBe($"{id} 10", "a cleared record starts from its initial value");
        (await basket.ReadEventsAsync(after: 0).Take(2).Select(one => one.Value).ToListAsync()).ShouldBe([1, 2]);
        Should.Throw<ArgumentException>(() => client.Get<IBasket>(5)).Message.ShouldContain("of the type Guid");
    }

    [Theory]
    [InlineData("+7", "7")]
    [InlineData(" 007 ", "7")]
    [InlineData("-0", "0")]
    [InlineData("7.0", null)]
    [InlineData("4294967303", null)]
    public void NumberAsAKey_HasOneSpelling(string text, string? key) => KeyText.Normalize(text, typeof(int)).ShouldBe(key);

    [Fact]
    public async Task Activation_RunsOnceBeforeTheFirstMethod_AndAgainAfterItHasFailed()
    {
        await using var world = await StartAsync();
        var cache = world.ClientFor("a").Get<Cache>("a");
        world.Script.Fail("activate");
        (await Should.ThrowAsync<EntityException>(cache.AddAsync())).Is<FormatException>().ShouldBeTrue();

        world.Script.Steps.Clear();
        await cache.AddAsync();
        await world.Cluster.MoveAsync("a");
        var held = world.Script.Hold("activate");
        var first = cache.ReadAsync();
        await world.EnteredAsync("activate", 3);
        var second = cache.ReadAsync();
        held.SetResult();

        (await Task.WhenAll(first, second)).ShouldBe(["a had 1", "a had 1"]);
        world.Script.RunsOf("activate").ShouldBe(3);
    }

    [Theory]
    [InlineData("changes the state")]
    [InlineData("sends")]
    public async Task Activation_ThatWrites_FailsInEveryKindOfTurn(string key)
    {
        await using var world = await StartAsync();

        (await Should.ThrowAsync<EntityException>(world.ClientFor(key).Get<Cache>(key).AddAsync())).Message.ShouldContain("OnActivatedAsync of Cache");
    }

    [Theory]
    [InlineData(ValueLoading.Resident)]
    [InlineData(ValueLoading.OnDemand)]
    public Task Pages_ListEachEntityOfTheClassOnce(ValueLoading loading) => ListAsync(loading, null);

    [InstalledFact("initdb")]
    public Task Pages_OnPostgreSql_ListEachEntityOfTheClassOnce() => ListAsync(ValueLoading.OnDemand, postgres.Connection);

    private static Task<World> StartAsync() => World.StartAsync(more: services => services.AddEntity<Basket>().AddEntity<Cache>());

    private static async Task ListAsync(ValueLoading loading, string? database)
    {
        await using var world = await World.StartAsync(2, loading: loading, database: database);
        var client = world.ClientFor("");
        var keys = Enumerable.Range(0, 95).Select(number => $"{number}").ToList();
        await Task.WhenAll(keys.Select(key => Task.WhenAll(client.Get<Leaderboard>(key).SubmitAsync("ann", 1), world.Shelf($"other {key}").NoteAsync(""))));
        await client.Get<Leaderboard>("only read").TopAsync();

        List<EntityPage> pages = [await client.ListPageAsync<Leaderboard>(size: 10)];
        await world.Cluster.MoveAsync(pages[0].Keys[^1]);
        while (pages[^1].Next is { } cursor)
            pages.Add(await client.ListPageAsync<Leaderboard>(cursor, size: 10));

        pages.Select(page => page.Keys.Count).ShouldBe([.. Enumerable.Repeat(10, 9), 5]);
        pages.SelectMany(page => page.Keys).ShouldBe(keys, ignoreOrder: true);
        await Should.ThrowAsync<ArgumentException>(client.ListPageAsync<Leaderboard>("page 2"));
    }

    public sealed record BasketState(int Count);

    /// <summary>The scoped service gives each turn an object of its own.</summary>
    public sealed class Basket(Scoped scoped) : Entity<BasketState, int>(() => new(Count: 10)), IBasket
    {
        public int Add(int count)
        {
            Publish(count >= 0 ? count : throw new ArithmeticException($"{scoped}"));
            return (State = new(State.Count + count)).Count;
        }

        public int Add(string count) => Add(int.Parse(count, null));

        public void Give(Guid to)
        {
            Send<IBasket>(to).Add(State.Count);
            ClearState();
        }

        public Task<string> DescribeAsync() => Task.FromResult($"{KeyAsGuid} {State.Count}");
    }

    public sealed class Cache(Script script) : Entity<List<int>>
    {
        private string prepared = "";

        public Task Add() => GetList<int>("items").AddAsync(1);

        [ReadOnly]
        public string Read() => prepared;

        protected override async Task OnActivatedAsync(CancellationToken cancellationToken)
        {
            await script.RunAsync("activate", cancellationToken);
            prepared = $"{Key} had {await GetList<int>("items").CountAsync()}";
            if (Key == "changes the state")
                State.Add(1);
            if (Key == "sends")
                Send<Cache>("a").Add();
        }
    }
}
