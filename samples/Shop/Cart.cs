namespace Shop;

/// <summary>The count of each product that a customer has chosen.</summary>
public sealed class Cart : Entity<Dictionary<string, int>>
{
    public Dictionary<string, int> Add(string sku, int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(count);
        State[sku] = checked(State.GetValueOrDefault(sku) + count);
        return State;
    }

    /// <summary>Returns the key of the new order.</summary>
    [Throws<EmptyCartException>]
    public string Checkout(string card)
    {
        if (State.Count == 0)
            throw new EmptyCartException();
        var order = NewId().ToString();
        Send<Order>(order).Place(Key, card, State);
        ClearState();
        return order;
    }
}

public sealed class EmptyCartException() : Exception("The cart is empty.");
