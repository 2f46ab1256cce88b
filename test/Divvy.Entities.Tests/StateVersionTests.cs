using System.Text;
using Divvy.Client.Storage;
using Divvy.Entities.Tests.Fixtures;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>A newer version has written the member "x", which <see cref="Basket"/> does not know.</summary>
public sealed class StateVersionTests
{
    private const string Newer = "{'lines':[{'sku':'a','count':1,'x':'A'},{'sku':'b','count':1,'x':'B'}],'x':'C'}";

    [Fact]
    public async Task Turns_OfAnOlderVersion_KeepUnknownMembers()
    {
        await using var world = await StartAsync(Newer);
        var basket = world.ClientFor("k").Get<Basket>("k");

        await basket.AddAsync("b");
        await Should.ThrowAsync<EntityException>(basket.ClearAndThrowAsync());
        await basket.AddAsync("b");
        await basket.AddAsync("c");
        await basket.RemoveAsync("a");
        await basket.AddAsync("a");
        await basket.AddAsync("b");

        (await StoredAsync(world)).ShouldBe(
            "{'lines':[{'sku':'b','count':4,'x':'B'},{'sku':'c','count':1},{'sku':'a','count':1}],'average':2,'x':'C'}");
    }

    [Fact]
    public async Task ClearState_DropsUnknownMembersForGood()
    {
        await using var world = await StartAsync(Newer);
        var basket = world.ClientFor("k").Get<Basket>("k");

        await basket.ClearAsync();
        (await StoredAsync(world)).ShouldBeNull();
        await basket.AddAsync("a");

        (await StoredAsync(world)).ShouldBe("{'lines':[{'sku':'a','count':1}],'average':1}");
    }

    [Fact]
    public async Task FirstCall_WithAComputedPropertyThatThrowsOnTheEmptyState_Succeeds()
    {
        await using var world = await StartAsync(state: null);
        var basket = world.ClientFor("k").Get<Basket>("k");

        (await basket.ShowAsync()).Lines.ShouldBeEmpty();
        await basket.AddAsync("a");

        (await basket.ShowAsync()).Average.ShouldBe(1);
    }

    private static async Task<World> StartAsync(string? state)
    {
        var world = await World.StartAsync(1, more: services => services.AddEntity<Basket>());
        if (state is not null)
            await world.WriteAsync("k", nameof(Basket), new(Encoding.UTF8.GetBytes(state.Replace('\'', '"')), 0));
        return world;
    }

    private static async Task<string?> StoredAsync(World world)
    {
        var stored = await new RawValues(world.ShardsOf("k")).GetAsync(new("k", nameof(Basket)), default);
        return stored is null ? null : Encoding.UTF8.GetString(stored.Bytes).Replace('"', '\'');
    }
}

public sealed class Basket : Entity<Basket.Content>
{
    public void Add(string sku)
    {
        var index = State.Lines.FindIndex(line => line.Sku == sku);
        if (index < 0)
            State.Lines.Add(new(sku, 1));
        else
            State.Lines[index] = State.Lines[index] with { Count = State.Lines[index].Count + 1 };
    }

    public void Remove(string sku) => State = State with { Lines = State.Lines.FindAll(line => line.Sku != sku) };

    public void Clear() => ClearState();

    public void ClearAndThrow()
    {
        ClearState();
        throw new FormatException("It was told to.");
    }

    [ReadOnly]
    public Content Show() => State;

    public sealed record Line(string Sku, int Count);

    public sealed record Content
    {
        public List<Line> Lines { get; init; } = [];

        public int Average => Lines.Sum(line => line.Count) / Lines.Count;
    }
}
