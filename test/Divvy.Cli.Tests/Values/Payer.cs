using Divvy.Entities;

namespace Divvy.Cli.Tests.Values;

/// <summary>What the payers of a test have in common.</summary>
public sealed class PayRules
{
    /// <summary>False: <see cref="Payer.Receive"/> fails.</summary>
    public bool IsUp { get; set; }

    public TaskCompletionSource Entered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource MayLeave { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}

public sealed class PayerState
{
    public int Balance { get; set; }

    public List<FinalFailure> Failures { get; set; } = [];
}

/// <summary>The first release. Its messages and timers keep failing.</summary>
public sealed class Payer(PayRules rules, EntityClient entities) : Entity<PayerState>
{
    public void Pay(string to, int amount, string note)
    {
        State.Balance -= amount;
        Send<Payer>(to).OnFailure(Refund).Receive(amount, note);
    }

    public void PayLater(int amount)
    {
        State.Balance -= amount;
        Schedule<Payer>("pay", TimeSpan.Zero).OnFailure(Refund).Receive(amount, "");
    }

    [RetryPolicy(For = "1h", FirstDelay = "100ms", MaxDelay = "100ms")]
    public async Task Receive(int amount, string note)
    {
        if (note == "fee")
            await entities.Get<Payer>("bank").CreditAsync(1);
        if (!rules.IsUp)
            throw new IOException("It is down.");
        rules.Entered.TrySetResult();
        await rules.MayLeave.Task;
        State.Balance += amount;
    }

    public void Credit(int amount) => State.Balance += amount;

    public void Refund(FinalFailure failure, int amount, string note)
    {
        State.Balance += amount;
        State.Failures.Add(failure);
    }

    [ReadOnly]
    public PayerState Show() => State;
}

/// <summary>The second release, which lacks <see cref="Payer.Receive"/>. So that work is parked despite its handler.</summary>
[EntityName(nameof(Payer))]
public sealed class LaterPayer : Entity<PayerState>
{
    public Guid Wire(int amount)
    {
        State.Balance -= amount;
        return Run<Wires>().Transfer(amount, "").Then(Confirm, Refund).Id;
    }

    public void Confirm(string receipt)
    {
    }

    public void Credit(int amount) => State.Balance += amount;

    public void Spread(string to, int count)
    {
        for (var index = 0; index < count; index++)
            Send<LaterPayer>(to).Credit(1);
    }

    public void Close() => DeleteEntity();

    public void Refund(FinalFailure failure, int amount, string note)
    {
        State.Balance += amount;
        State.Failures.Add(failure);
        if (note == "balance")
            Send<LaterPayer>("seen").Credit(State.Balance);
    }

    [ReadOnly]
    public PayerState Show() => State;
}

/// <summary>It succeeds, but its result is too large to store.</summary>
public sealed class Wires : Effect
{
    public string Transfer(int amount, string note) => new('x', 8 << 20);
}
