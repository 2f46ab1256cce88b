using Divvy.Entities;

namespace Divvy.Simulation.Ledgers;

/// <summary>An entity that starts effects and sends messages that fail, and checks that each has one outcome.</summary>
internal sealed class Till(LedgerProcess process) : Entity<TillState>
{
    public void Pay(int operation, int waitMs, bool fails)
    {
        State.Charges[operation] = Run<Provider>().Charge(operation, waitMs).Then(Paid, Unpaid).Id;
        State.Open.Add(operation);
        if (fails)
            throw new DeclinedException(operation);
    }

    public void CancelOldest() => CancelEffect(State.Charges.GetValueOrDefault(State.Open.FirstOrDefault()));

    public void Paid(Guid charge, int operation)
    {
        if (charge != State.Charges[operation])
            State.Faults.Add($"effects: operation {operation} of {Key} has got the result of another effect");
        Close("effects", operation);
    }

    public void Unpaid(FinalFailure failure, int operation)
    {
        var isDeclined = failure.As<DeclinedException>()?.Operation == operation;
        if (!isDeclined && !failure.IsCancelled && failure.Attempts != Provider.Attempts)
            State.Faults.Add($"failures: operation {operation} of {Key} has ended after {failure.Attempts} attempts");
        Close("effects", operation);
    }

    public void Announce(int count)
    {
        for (; count > 0; count--)
            Run<Broker>().Announce(++State.Announced).Then(Confirm);
    }

    public void Confirm(int number)
    {
        if (number != ++State.Confirmed)
            State.Faults.Add($"effects: {Key} has got the result of announcement {number} as number {State.Confirmed}");
    }

    public void Lend(string to, int operation)
    {
        State.Open.Add(operation);
        Send<Till>(to).OnFailure(Refused).Borrow(operation, Key);
    }

    [RetryPolicy(Attempts = 2, FirstDelay = "100ms")]
    public void Borrow(int operation, string from)
    {
        Send<Till>(from).Repaid(operation);
        if (operation % 2 == 0 || process.IsFlaky(0.3))
            throw new InvalidDataException("It fails this time.");
    }

    public void Repaid(int operation) => Close("failures", operation);

    public void Refused(FinalFailure failure, int operation)
    {
        if (!failure.Is<InvalidDataException>() || failure.Attempts != 2)
            State.Faults.Add($"failures: loan {operation} of {Key} has ended with {failure}");
        Close("failures", operation);
    }

    [ReadOnly]
    public TillState Read() => State;

    private void Close(string checker, int operation)
    {
        if (!State.Open.Remove(operation))
            State.Faults.Add($"{checker}: operation {operation} of {Key} has got a second outcome");
        if (process.IsFlaky())
            throw new InvalidDataException("It fails this time.");
    }
}
