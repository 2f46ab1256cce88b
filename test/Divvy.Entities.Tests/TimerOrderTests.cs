using Divvy.Client.Storage;
using Divvy.Entities.Tests.Fixtures;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>An outage changes when the timers of an entity fire, but not which of them fire, or in what order.</summary>
[Trait("Category", "Slow")]
public sealed class TimerOrderTests
{
    private const int Minutes = 40;

    [Theory]
    [InlineData(null)]
    [InlineData(ShardStoreFailure.Refused)]
    public async Task GeneratedAgendas_AfterAnOutage_DoWhatTheyDoWithoutOne(ShardStoreFailure? failure)
    {
        await using var world = await World.StartAsync(1, more: services => services.AddEntity<Agenda>());
        var entities = world.ClientFor("");
        var agendas = Enumerable.Range(0, 30).Select(Generate).ToList();
        var start = world.Clock.GetUtcNow();
        foreach (var (seed, entries) in agendas.Index())
            await entities.Get<Agenda>($"{seed}").PlanAsync(start, entries);
        await world.Cluster.WaitForEntitiesAsync();

        if (failure is not null)
            world.Cluster.FailNextWrite(failure.Value);
        await world.AdvanceAsync(TimeSpan.FromMinutes(Minutes));
        await world.AdvanceAsync(TimeSpan.FromSeconds(2), times: 2);

        foreach (var (seed, entries) in agendas.Index())
            (await entities.Get<Agenda>($"{seed}").FiredAsync()).ShouldBe(Predict(entries), $"seed {seed}");
    }

    [Fact]
    public async Task OverdueTimers_ThatOneTurnSets_FireInTheOrderOfTheirTimes()
    {
        await using var world = await World.StartAsync(1, more: services => services.AddEntity<Agenda>());
        var entities = world.ClientFor("");

        foreach (var (seed, entries) in Enumerable.Range(0, 10).Select(Generate).Index())
        {
            await entities.Get<Agenda>($"{seed}").PlanAsync(world.Clock.GetUtcNow().AddDays(-1), entries);
            await world.Cluster.WaitForEntitiesAsync();
            (await entities.Get<Agenda>($"{seed}").FiredAsync()).ShouldBe(Predict(entries), $"seed {seed}");
        }
    }

    /// <summary>Each timer cancels another, or sets it for a later time. No two are due at once.</summary>
    private static List<AgendaEntry> Generate(int seed)
    {
        const int Count = 6;
        var random = new Random(seed);
        var minutes = Enumerable.Range(1, Minutes - 1).ToArray();
        random.Shuffle(minutes);
        return
        [
            .. from name in Enumerable.Range(0, Count)
               let times = minutes.Skip(2 * name).Take(2).Order().ToList()
               select new AgendaEntry(name, times[0], random.Next(Count), random.Next(3) == 0 ? null : times[1]),
        ];
    }

    private static List<int> Predict(List<AgendaEntry> entries)
    {
        var timers = entries.ToDictionary(entry => entry.Name);
        List<int> fired = [];
        while (timers.Values.MinBy(entry => entry.Minute) is { } next)
        {
            timers.Remove(next.Name);
            fired.Add(next.Name);
            if (next.Moved() is { } moved)
                timers[moved.Name] = moved;
            else
                timers.Remove(next.Other);
        }

        return fired;
    }
}

public sealed record AgendaEntry(int Name, int Minute, int Other, int? OtherMinute)
{
    /// <summary>What the other timer becomes; null: it is cancelled.</summary>
    public AgendaEntry? Moved() => OtherMinute is { } minute ? new(Other, minute, Other, null) : null;
}

public sealed class Agenda : Entity<List<int>>
{
    public void Plan(DateTimeOffset start, List<AgendaEntry> entries) => entries.ForEach(entry => Set(start, entry));

    public void Fire(DateTimeOffset start, AgendaEntry entry)
    {
        State.Add(entry.Name);
        if (entry.Moved() is { } moved)
            Set(start, moved);
        else
            CancelTimer($"{entry.Other}");
    }

    [ReadOnly]
    public List<int> Fired() => State;

    private void Set(DateTimeOffset start, AgendaEntry entry) => Schedule<Agenda>($"{entry.Name}", start.AddMinutes(entry.Minute)).Fire(start, entry);
}
