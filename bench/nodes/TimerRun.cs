using System.Collections.Concurrent;
using System.Diagnostics;
using Divvy.Entities;

/// <summary>Registers timers on as many keys. Divvy's then fire: a few at 1,000 a second, and all the others at once.</summary>
internal sealed class TimerRun(string kind, EntityClient? entities, IGrainFactory? grains)
{
    private const int Steady = 30_000;

    public async Task RunAsync(int count, int callers, int seconds)
    {
        // Far enough ahead for the registration and the steady phase. Orleans gets only SECONDS, for its rate.
        var (clock, made) = (Stopwatch.StartNew(), 0);
        var together = DateTimeOffset.UtcNow.AddSeconds(70 + (count / 5000));
        await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
        {
            while ((entities is not null || clock.Elapsed.TotalSeconds < seconds) && Interlocked.Increment(ref made) is var number && number <= count)
                await (entities?.Get<Alarm>($"key-{number}").SetAsync(together) ?? grains!.GetGrain<IAlarm>($"key-{number}").Set());
        }));
        Console.WriteLine($"{kind,-24}{Math.Min(made, count):N0} timers registered, {Math.Min(made, count) / clock.Elapsed.TotalSeconds:N0} /s");
        if (entities is null)
            return;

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
