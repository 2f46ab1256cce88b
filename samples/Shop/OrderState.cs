namespace Shop;

public enum OrderStatus
{
    Unknown,
    Placed,
    Paid,
    Failed,
}

public sealed record OrderState
{
    public string Customer { get; init; } = "";

    /// <summary>The provider's token for the card.</summary>
    public string Card { get; init; } = "";

    public OrderStatus Status { get; init; }

    /// <summary>The count of each product.</summary>
    public Dictionary<string, int> Items { get; init; } = [];

    /// <summary>The price of each product's items, once they are reserved.</summary>
    public Dictionary<string, int> Reserved { get; init; } = [];

    public int Cents => Reserved.Values.Sum();

    public Receipt? Receipt { get; init; }

    public string? Reason { get; init; }
}
