using Divvy.Entities;

namespace Divvy.Exploration.Theater;

public sealed class Wallet(Outside outside, TimeProvider time, EntityClient entities) : Entity<int>
{
    public void Add(int cents, string reference) => State += reference is "" ? 0 : cents;

    public void GiveTomorrow(string to, int cents) => Schedule<Wallet>("gift", TimeSpan.FromDays(1)).Give(to, cents);

    public async Task Give(string to, int cents)
    {
        var date = outside.Has(Mistake.TimeInCall) ? time.GetUtcNow() : DueAt; // TimeInCall
        await entities.Get<Wallet>(to).AddAsync(cents, $"gift of {date:O}");
        State -= cents;
    }

    [ReadOnly]
    public int Balance() => State;
}
