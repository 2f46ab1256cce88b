/// <summary>A transfer's debit and its message are stored together, and the message is applied once.</summary>
public sealed class Account : Entity<decimal>
{
    public decimal Deposit(decimal amount) => State += amount > 0 ? amount : throw new ArgumentException("The amount must be positive.");

    public void Transfer(string to, decimal amount)
    {
        if (amount <= 0 || State < amount)
            throw new InvalidOperationException($"Cannot transfer {amount} of {State}.");
        State -= amount;
        Send<Account>(to).Deposit(amount);
    }

    [ReadOnly]
    public decimal Balance() => State;
}
