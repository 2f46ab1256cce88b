using Divvy.Entities;

namespace Divvy.Cli.Tests.Migrations;

public sealed record CentPrice(int Cents);

public sealed record EuroPrice(decimal Euros);

public sealed class StallState<TPrice>
{
    public List<TPrice> Prices { get; set; } = [];
}

/// <summary>Stores a price in each kind of place.</summary>
public sealed class Stall : Entity<StallState<CentPrice>, CentPrice>
{
    public async Task Stock(int items)
    {
        State.Prices = [new(1), new(2)];
        Publish(new(3));
        Schedule<Stall>("sale", TimeSpan.FromDays(1)).Reprice("sale", new(4));
        for (var item = 0; item < items; item++)
        {
            await GetList<CentPrice>("offers").AddAsync(new(item));
            await GetList<CentPrice>("sold").AddAsync(new(item));
        }
    }

    public CentPrice Reprice(string reason, CentPrice price) => State.Prices[reason.Length % 2] = price;
}

/// <summary>The next version, which migrates the price.</summary>
[EntityName(nameof(Stall))]
public sealed class LaterStall : Entity<StallState<EuroPrice>, EuroPrice>
{
    public async Task Rewrite()
    {
        State.Prices.Add(new(5));
        Schedule<LaterStall>("sale", TimeSpan.FromDays(1)).Reprice("sale", State.Prices[0]);
        await GetList<EuroPrice>("offers").SetAsync(0, new(1));
        await GetList<EuroPrice>("sold").ClearAsync();
    }

    public async Task Add()
    {
        State.Prices.Add(new(1));
        await GetList<EuroPrice>("offers").AddAsync(new(1));
    }

    [ReadOnly]
    public async Task<decimal> Sum()
    {
        var sum = State.Prices.Sum(price => price.Euros);
        await foreach (var offer in GetList<EuroPrice>("offers"))
            sum += offer.Value.Euros;
        return sum;
    }

    public EuroPrice Reprice(string reason, EuroPrice price) => State.Prices[reason.Length % 2] = price;
}
