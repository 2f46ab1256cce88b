using System.Collections.Concurrent;
using System.Diagnostics;
using Divvy.Entities;

/// <summary>Registers timers on as many keys. Divvy's then fire: a few at 1,000 a second, and all the others at once.</summary>
internal sealed class TimerRun(string kind, EntityClient? entities, IGrainFactory? grains)
{
    private const int Steady = 30_000;

    private int made;

    public async Task RunAsync(int count, int callers, int seconds)
    {
        var clock = Stopwatch.StartNew();
        Console.WriteLine($"{kind,-24}timers, first 10 s {await RegisterAsync(callers, int.MaxValue, 10, null),10:N0} /s");
        for (var burst = 0; burst < 20; burst++)
        {
            await RegisterAsync(callers, int.MaxValue, 1, null);
            await Task.Delay(2000);
        }

        var rate = await RegisterAsync(callers, int.MaxValue, seconds, null);
        Console.WriteLine($"{kind,-24}timers, warm       {rate,10:N0} /s; {Memory()}");
        if (entities is null)
            return;

        // Far enough ahead for the registration and the steady phase.
        await CollectAsync(made);
        var together = DateTimeOffset.UtcNow.AddSeconds(50 + (count / Math.Min(rate, 5500)));
        rate = await RegisterAsync(callers, count, int.MaxValue, together);
        Console.WriteLine($"{kind,-24}{count:N0} timers registered, {rate:N0} /s; {Memory()}");
        var first = DateTimeOffset.UtcNow.AddSeconds(15);
        await Parallel.ForAsync(0, Steady, new ParallelOptions { MaxDegreeOfParallelism = callers }, async (number, _) =>
            await entities.Get<Alarm>($"steady-{number}").SetAsync(first.AddMilliseconds(number)));
        var steady = await CollectAsync(Steady);
        Console.WriteLine($"{kind,-24}at 1,000 /s: lateness {steady[Steady / 2]:N0} ms, p99 {steady[Steady * 99 / 100]:N0} ms; {Memory()}");
        if (DateTimeOffset.UtcNow > together)
            throw new InvalidOperationException("The registration was too slow for this schedule.");

        await Task.Delay(together - DateTimeOffset.UtcNow);
        var (draining, calls) = (CollectAsync(count), new List<double>());
        for (; !draining.IsCompleted; await Task.Delay(10))
        {
            var start = clock.Elapsed;
            await entities.Get<Counter>($"counter-{calls.Count}").AddAsync(1);
            calls.Add((clock.Elapsed - start).TotalMilliseconds);
        }

        calls.Sort();
        Console.WriteLine(
            $"{kind,-24}all at once: drained in {(await draining)[^1] / 1000:N0} s; writes meanwhile {calls[calls.Count / 2]:N0} ms,"
            + $" p99 {calls[calls.Count * 99 / 100]:N0} ms; {Memory()}");
    }

    /// <summary>Registers timers on new keys, and returns the rate. Divvy's without a due time fire soon.</summary>
    private async Task<double> RegisterAsync(int callers, int count, int seconds, DateTimeOffset? due)
    {
        var (clock, before, left) = (Stopwatch.StartNew(), made, count);
        var soon = DateTimeOffset.UtcNow.AddSeconds(due is null ? seconds : 0);
        await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
        {
            while (clock.Elapsed.TotalSeconds < seconds && Interlocked.Decrement(ref left) >= 0)
            {
                var key = $"key-{Interlocked.Increment(ref made)}";
                await (entities?.Get<Alarm>(key).SetAsync(due ?? soon) ?? grains!.GetGrain<IAlarm>(key).Set());
            }
        }));
        return (made - before) / clock.Elapsed.TotalSeconds;
    }

    private static string Memory() => $"this process has {Environment.WorkingSet / 1_000_000} MB";

    /// <summary>The lateness of so many timers, in order. Each process is reached by some of the keys.</summary>
    private async Task<List<float>> CollectAsync(int count)
    {
        var late = new List<float>(count);
        for (; late.Count < count; await Task.Delay(1000))
        {
            foreach (var some in await Task.WhenAll(Enumerable.Range(0, 40).Select(key => entities!.Get<Meter>($"{key}").TakeAsync())))
                late.AddRange(some);
        }

        late.Sort();
        return late;
    }
}

public sealed class Alarm : Entity
{
    public static ConcurrentQueue<float> Lateness { get; } = [];

    public void Set(DateTimeOffset due) => Schedule<Alarm>("alarm", due).Ring(due);

    public void Ring(DateTimeOffset due) => Lateness.Enqueue((float)(Now - due).TotalMilliseconds);
}

/// <summary>Hands over what the alarms of its process have measured.</summary>
public sealed class Meter : Entity
{
    [ReadOnly]
    public List<float> Take()
    {
        var taken = new List<float>();
        while (Alarm.Lateness.TryDequeue(out var one))
            taken.Add(one);
        return taken;
    }
}

public interface IAlarm : IGrainWithStringKey
{
    Task Set();
}

[Orleans.Placement.RandomPlacement]
public sealed class AlarmGrain : Grain, IAlarm, IRemindable
{
    public Task Set() => this.RegisterOrUpdateReminder("alarm", TimeSpan.FromHours(1), TimeSpan.FromHours(1));

    public Task ReceiveReminder(string reminderName, TickStatus status) => Task.CompletedTask;
}
