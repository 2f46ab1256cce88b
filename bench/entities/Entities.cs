using System.Collections.Concurrent;

namespace Shop;

public sealed class Counter : Entity<long>
{
    public long Add() => ++State;

    [ReadOnly]
    public long Read() => State;
}

public sealed class Cart : Entity<List<string>>
{
    public void Fill() => State = [.. Enumerable.Range(0, 100).Select(item => $"item-{item}")];

    [ReadOnly]
    public int Count() => State.Count;
}

public sealed class Order(EntityClient entities) : Entity<bool>
{
    public void Confirm(int ms) => Send<Mailer>("mail").Mail(Key, ms);

    /// <summary>Changes only another entity.</summary>
    public Task<long> Relay() => entities.Get<Counter>($"of {Key}").AddAsync();

    /// <summary>Changes this entity and another one.</summary>
    public Task<long> Transfer()
    {
        State = !State;
        return Relay();
    }

    public async Task<bool> Place(string wallet, int price)
    {
        if ((await entities.Get<Wallet>(wallet).ShowAsync()).Spent + price > Wallet.Credit)
            return false;
        await entities.Get<Wallet>(wallet).PayAsync(Key, price);
        await Task.Delay(100);
        return State = true;
    }
}

public sealed class Wallet : Entity<Wallet.Payments>
{
    public const int Credit = 500;

    public void Pay(string order, int price)
    {
        State.Spent += price;
        State.Orders.Add(order);
    }

    [ReadOnly]
    public Payments Show() => State;

    public sealed class Payments
    {
        public int Spent { get; set; }

        public List<string> Orders { get; } = [];
    }
}

public sealed class Mailer : Entity<int>
{
    /// <summary>The order, and the Unix times in milliseconds at which each run in this process began and ended.</summary>
    public static ConcurrentQueue<double[]> Runs { get; } = [];

    private static double NowMs => (DateTime.UtcNow - DateTime.UnixEpoch).TotalMilliseconds;

    public async Task Mail(string order, int ms, CancellationToken token)
    {
        double[] run = [int.Parse(order), NowMs, 0];
        Runs.Enqueue(run);
        await Task.Delay(ms, token);
        State++;
        run[2] = NowMs;
    }
}
