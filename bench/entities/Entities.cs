using System.Collections.Concurrent;
using System.Diagnostics;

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

/// <summary>Stores effects, timers or messages that are due at once, and counts those that have run.</summary>
public sealed class Worker : Entity<long>
{
    private static long finished;
    private static long firstAt;
    private static long lastAt;

    /// <summary>How many items have run in this process.</summary>
    internal static long Finished => Interlocked.Read(ref finished);

    /// <summary>Returns the seconds from the first item to the last one since the previous call.</summary>
    internal static double TakeSeconds() => Stopwatch.GetElapsedTime(Interlocked.Exchange(ref firstAt, 0), lastAt).TotalSeconds;

    public void Start(string kind, int count)
    {
        for (var item = 0; item < count; item++)
        {
            State++;
            switch (kind)
            {
                case "timers":
                    Schedule<Worker>($"timer-{State}", TimeSpan.Zero).Finish();
                    break;
                case "messages":
                    Send<Worker>($"of {Key}").Finish();
                    break;
#if !VERSION_0_2
                case "effects":
                    Run<Jobs>().Work().Then(Finish);
                    break;
#endif
                default:
                    throw new NotSupportedException($"This version has no {kind}.");
            }
        }
    }

    public void Finish()
    {
        State++;
        lastAt = Stopwatch.GetTimestamp();
        Interlocked.CompareExchange(ref firstAt, lastAt, 0);
        Interlocked.Increment(ref finished);
    }
}

#if !VERSION_0_2
public sealed class Jobs : Effect
{
    public Task Work() => Task.CompletedTask;
}
#endif
