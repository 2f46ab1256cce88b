using Divvy.Entities;

namespace Divvy.PostgresBench;

/// <summary>An account that may be overdrawn, so that its final balance follows from the transfers alone.</summary>
internal sealed class Account : Entity<Account.Book, long>
{
    public void Transfer(string to, long amount, int timerMs)
    {
        State.Balance -= amount;
        Send<Account>(to).Deposit(amount);
        var due = Now.AddMilliseconds(timerMs);
        Schedule<Account>($"{++State.Transfers}", due).Ring(amount, due);
    }

    public void Deposit(long amount)
    {
        State.Balance += amount;
        Publish(++State.Deposits);
    }

    public void Ring(long amount, DateTimeOffset due) => (State.Rung, State.Early) = (State.Rung + amount, State.Early + (Now < due ? 1 : 0));

    [ReadOnly]
    public Book Read() => State;

    internal sealed class Book
    {
        public long Balance { get; set; }

        public long Transfers { get; set; }

        public long Deposits { get; set; }

        /// <summary>The amounts of the transfers whose timers have fired.</summary>
        public long Rung { get; set; }

        public long Early { get; set; }
    }
}
