/// <summary>An auction that closes by itself. Its watchers get the current price, and then every change.</summary>
public sealed class Auction : Entity<Price, Price>
{
    public void Open(DateTimeOffset until)
    {
        Change(State with { IsOpen = true, Until = until });
        Schedule<Auction>("close", until).Close();
    }

    public bool Bid(string bidder, decimal amount)
    {
        if (!State.IsOpen || Now >= State.Until || amount <= State.Amount)
            return false;
        Change(State with { Bidder = bidder, Amount = amount });
        return true;
    }

    public void Close() => Change(State with { IsOpen = false });

    [ReadOnly]
    public PriceSnapshot Show() => new(State, LastEvent);

    private void Change(Price price)
    {
        State = price;
        Publish(price);
    }
}

public sealed record Price
{
    public bool IsOpen { get; init; }
    public DateTimeOffset Until { get; init; }
    public string? Bidder { get; init; }
    public decimal Amount { get; init; }
}

public sealed record PriceSnapshot(Price Price, long LastEvent);
