namespace Shop;

/// <summary>Reserves its items, and then charges the card. After a failure it undoes what has happened.</summary>
public sealed class Order : Entity<OrderState>
{
    public void Place(string customer, string card, Dictionary<string, int> items)
    {
        State = new() { Customer = customer, Card = card, Status = OrderStatus.Placed, Items = items };
        foreach (var (sku, count) in items)
            Send<Stock>(sku).OnFailure(Fail).Reserve(Key, count);
    }

    public void Reserved(string sku, int cents)
    {
        State.Reserved[sku] = cents;
        if (State.Status == OrderStatus.Failed)
            Send<Stock>(sku).Release(State.Items[sku]);
        else if (State.Reserved.Count == State.Items.Count)
            Run<Payments>().Charge(State.Card, State.Cents).Then(Paid, Fail);
    }

    public void Paid(Receipt receipt) => State = State with { Status = OrderStatus.Paid, Receipt = receipt };

    public void Fail(FinalFailure failure)
    {
        if (State.Status == OrderStatus.Failed)
            return;
        State = State with { Status = OrderStatus.Failed, Reason = failure.Message };
        foreach (var sku in State.Reserved.Keys)
            Send<Stock>(sku).Release(State.Items[sku]);
        // The provider may have charged the card before it timed out.
        if (failure.MayHaveRun)
            Run<Payments>().Refund(failure.EffectId);
    }

    [ReadOnly]
    public OrderState Show() => State;

    [Awaitable]
    public OrderState? Outcome() => State.Status is OrderStatus.Paid or OrderStatus.Failed ? State : null;
}
