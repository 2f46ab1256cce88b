namespace DivvyEntities;

/// <summary>One object for each key. A method's changes, messages and timers are stored together.</summary>
public sealed class Account : Entity<decimal>
{
    public decimal Deposit(decimal amount) => State += amount > 0 ? amount : throw new ArgumentException("The amount must be positive.");

    public bool Transfer(string to, decimal amount)
    {
        if (amount <= 0 || State < amount)
            return false;
        State -= amount;
        Send<Account>(to).Deposit(amount);
        return true;
    }

    public void PayMonthly(string to, decimal amount) =>
        Schedule<Account>($"pay {to}", Recurrence.Cron("0 0 1 * *")).Transfer(to, amount);

    [ReadOnly]
    public decimal Balance() => State;
}
