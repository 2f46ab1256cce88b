namespace RabbitTotals;

public sealed class Totals : Entity<long>
{
    public void Add(long amount) => State += amount;

    [ReadOnly]
    public long Read() => State;
}
