using System.Collections.Concurrent;

public sealed class Player : Entity<long>
{
    public long Score() => ++State;
}

public sealed class Account : Entity<long>
{
    /// <summary>How many deposits this process has made.</summary>
    internal static long Deposits;

    public void Transfer(string to)
    {
        State--;
        Send<Account>(to).Deposit();
    }

    public void Deposit()
    {
        State++;
        Interlocked.Increment(ref Deposits);
    }
}

public sealed class Alarm : Entity
{
    /// <summary>The milliseconds by which the alarms of this process were late.</summary>
    internal static ConcurrentQueue<float> Lateness { get; } = [];

    public void Set(DateTimeOffset due) => Schedule<Alarm>("alarm", due).Ring(due);

    public void Ring(DateTimeOffset due) => Lateness.Enqueue((float)(Now - due).TotalMilliseconds);
}
