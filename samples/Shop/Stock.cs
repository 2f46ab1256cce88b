namespace Shop;

/// <summary>The available items of one product.</summary>
public sealed class Stock : Entity<StockState>
{
    public void Refill(int count, int cents) => State = new() { Count = State.Count + count, Cents = cents };

    [Throws<SoldOutException>]
    public void Reserve(string order, int count)
    {
        if (count > State.Count)
            throw new SoldOutException(Key, State.Count);
        State.Count -= count;
        Send<Order>(order).Reserved(Key, checked(count * State.Cents));
    }

    public void Release(int count) => State.Count += count;

    [ReadOnly]
    public StockState Show() => State;
}

public sealed class StockState
{
    public int Count { get; set; }

    /// <summary>The price of one item.</summary>
    public int Cents { get; set; }
}

public sealed class SoldOutException(string sku, int available) : Exception($"Only {available} of {sku} are left.")
{
    public string Sku { get; } = sku;

    public int Available { get; } = available;
}
