using Divvy.Entities;

namespace Divvy.Exploration.Theater;

/// <summary>A membership that is paid by direct debit. The bank confirms each debit with a webhook.</summary>
public sealed class Membership(Outside outside) : Entity<MembershipState>
{
    public void Join() => Run<Bank>().Debit().Then(Requested);

    public void Requested()
    {
        if (State.Status == "new" || outside.Has(Mistake.ResultOverwritesWebhook)) // ResultOverwritesWebhook
            State.Status = "pending";
    }

    public void Confirm(Guid debit)
    {
        if (!State.Debits.Add(debit) && !outside.Has(Mistake.WebhookCountsTwice)) // WebhookCountsTwice
            return;
        State.Status = "active";
        State.Months++;
    }

    public void Bill()
    {
        if (outside.Has(Mistake.UndoInCatch))
            Run<Invoicing>().WriteOrUndo();
        else
            Run<Invoicing>().Write();
    }

    [ReadOnly]
    public MembershipState Show() => State;
}
