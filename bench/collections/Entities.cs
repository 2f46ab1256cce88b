/// <summary>Items of about 100 bytes.</summary>
public sealed class Catalog : Entity
{
    private EntityDictionary<int, Product> Products => GetDictionary<int, Product>("products");

    public async Task Fill(int first, int count)
    {
        for (var number = first; number < first + count; number++)
            await Products.SetAsync(number, new($"The product with the number {number,7} and a description of usual length", 100));
    }

    public async Task Reprice(int number) => (await Products.GetValueOrDefaultAsync(number))!.Cents++;
}

public sealed class Product(string name, int cents)
{
    public string Name => name;

    public int Cents { get; set; } = cents;
}

public sealed class Counter : Entity<int>
{
    public int Add() => ++State;

    public void Broadcast(int count)
    {
        for (var number = 0; number < count; number++)
            Send<Counter>($"receiver-{number}").Add();
    }

    [ReadOnly]
    public int Read() => State;
}

/// <summary>It keeps an address in every place that an entity has.</summary>
public sealed class Customer : Entity<List<string>, string>
{
    public async Task<string> Order(string address)
    {
        State = [address];
        var position = await GetList<string>("orders").AddAsync($"An order to {address}");
        Schedule<Customer>($"remind {position}", TimeSpan.FromDays(1)).Order(address);
        Publish(address);
        return $"{position} to {address}";
    }

    public void Erase() => DeleteEntity();
}

[ExpiresAfter("20s")]
public sealed class Visit : Entity<int>
{
    public void Count() => State++;
}
