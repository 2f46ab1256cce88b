using System.Globalization;

namespace Shop;

/// <summary>Charges a customer on the first of each month, until a payment fails.</summary>
public sealed class Subscription : Entity<SubscriptionState>
{
    private const int MonthlyCents = 900;

    public void Start(string card)
    {
        State.IsActive = true;
        Schedule<Subscription>("bill", Recurrence.Cron("0 0 1 * *", missed: MissedOccurrences.FireAll)).Bill(card);
    }

    public void Bill(string card)
    {
        var month = DueAt!.Value.ToString("yyyy-MM", CultureInfo.InvariantCulture);
        Run<Payments>().Charge(card, MonthlyCents, month).Then(Billed, Suspend);
    }

    public void Billed(Receipt receipt) => State.Receipts.Add(receipt);

    public void Suspend(FinalFailure failure)
    {
        State.IsActive = false;
        CancelTimer("bill");
        if (failure.MayHaveRun)
            Run<Payments>().Refund(failure.EffectId);
    }

    [ReadOnly]
    public SubscriptionState Show() => State;
}

public sealed class SubscriptionState
{
    public bool IsActive { get; set; }

    public List<Receipt> Receipts { get; init; } = [];
}
