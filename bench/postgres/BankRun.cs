using Divvy.Entities;
using Divvy.TestKit;

namespace Divvy.PostgresBench;

/// <summary>Random transfers between 10,000 accounts through faults. Each also sets a timer, and 1,000 accounts have a
/// subscriber. The amounts are random, so a transfer or timer that is lost or repeated shows in a sum.</summary>
internal sealed class BankRun(EntityClient entities)
{
    private const int Accounts = 10_000;
    private const int Subscribers = 1000;
    private const int Callers = 16;

    private readonly long[] sent = new long[Accounts];
    private readonly long[] received = new long[Accounts];
    private readonly long[] heard = new long[Subscribers];
    private long transfers;
    private long failed;
    private long disordered;

    public static async Task<int> RunAsync(int count, bool hasDatabase)
    {
        await using var rounds = await FaultRounds.StartAsync(hasDatabase ? "" : null);
        var run = new BankRun(rounds.Cluster.Entities);
        using var stop = new CancellationTokenSource();
        using var end = new CancellationTokenSource();
        List<Task> subscribers = [.. Enumerable.Range(0, Subscribers).Select(account => run.ListenAsync(account, end.Token))];
        var load = Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => Task.Run(() => run.CallAsync(new Random(caller), stop.Token))));
        await rounds.RunAsync(count, run.ServedAsync);
        await stop.CancelAsync();
        await load;
        var checks = await run.CheckAsync();
        for (var tries = 0; tries < 12 && checks.Any(check => check.Count != 0); tries++)
        {
            await Task.Delay(TimeSpan.FromSeconds(5));
            checks = await run.CheckAsync();
        }

        checks.Add(("subscriptions ended", subscribers.Count(one => one.IsCompleted)));
        await end.CancelAsync();
        Console.WriteLine($"{run.transfers} transfers and timers, {run.heard.Sum()} events");
        checks.ForEach(check => Console.WriteLine($"{check.Count} {check.What}"));
        return checks.TrueForAll(check => check.Count == 0) ? 0 : 1;
    }

    private EntityRef<Account> Account(int number) => entities.Get<Account>($"account-{number}");

    private Task ServedAsync()
    {
        var since = Interlocked.Read(ref transfers);
        return Eventually.Until(() => Interlocked.Read(ref transfers) > since + (15 * Callers), "transfers");
    }

    private async Task CallAsync(Random dice, CancellationToken stop)
    {
        for (; !stop.IsCancellationRequested; await Task.Delay(dice.Next(60), CancellationToken.None))
        {
            var (from, to, amount) = (dice.Next(Accounts), dice.Next(Accounts), dice.NextInt64(1, 1L << 40));
            try
            {
                await Account(from).TransferAsync($"account-{to}", amount, dice.Next(5000), CancellationToken.None);
                Interlocked.Add(ref sent[from], amount);
                Interlocked.Add(ref received[to], amount);
                Interlocked.Increment(ref transfers);
            }
            catch (EntityException failure)
            {
                if (Interlocked.Increment(ref failed) < 5)
                    Console.WriteLine(failure.Message);
            }
        }
    }

    private async Task ListenAsync(int account, CancellationToken end)
    {
        await foreach (var next in Account(account).ReadEventsAsync(0, end))
            Interlocked.Add(ref disordered, next.Value == ++heard[account] && next.Sequence == next.Value ? 0 : 1);
    }

    private async Task<List<(string What, long Count)>> CheckAsync()
    {
        var books = new List<Account.Book>();
        foreach (var some in Enumerable.Range(0, Accounts).Chunk(200))
            books.AddRange(await Task.WhenAll(some.Select(number => Account(number).ReadAsync())));
        return
        [
            ("failed calls", failed),
            ("money created or lost", Math.Abs(books.Sum(book => book.Balance))),
            ("accounts with a transfer lost or repeated", books.Where((book, at) => book.Balance != received[at] - sent[at]).Count()),
            ("accounts with a timer lost or repeated", books.Where((book, at) => book.Rung != sent[at]).Count()),
            ("timers early", books.Sum(book => book.Early)),
            ("subscribers that lack events", heard.Where((count, at) => count != books[at].Deposits).Count()),
            ("events out of order", disordered),
        ];
    }
}
