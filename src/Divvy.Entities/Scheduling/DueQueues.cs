using Divvy.Client.Storage;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>The work of one shard that is due soon. Timers, messages and each class of effects have a queue of their
/// own, so a receiver or a provider that does not respond takes no room from the others. Reads no clock, sends nothing,
/// not thread-safe.</summary>
internal sealed class DueQueues
{
    /// <summary>It bounds the work that waits for something slow. The <see cref="Pacer"/> bounds the rest.</summary>
    private const int MaxRunning = 128;

    private const int MaxForOneEntity = 16;

    /// <summary>Besides the attempts that the limiter of a class allows, these store outcomes.</summary>
    private const int ExtraEffects = 16;

    private readonly IReadOnlyDictionary<string, HostedEffect> classes;
    private readonly int maxQueued;
    private readonly Dictionary<string, EffectQueues> effects = [];

    /// <summary>The store's index has the work that is due at once before all other work, whenever it was stored. So
    /// each queue merges two backlogs.</summary>
    private readonly Dictionary<(WakeQueue Queue, bool IsAtOnce), Backlog> backlogs = [];

    public DueQueues(IReadOnlyDictionary<string, HostedEffect> classes, int maxQueued)
    {
        this.classes = classes;
        this.maxQueued = maxQueued;
        Timers = Register(new(MaxRunning, maxInGroup: 1, GroupOfTimer));
        Messages = Register(new(MaxRunning, MaxForOneEntity, value => ValueNames.Parse(value.Name)!.Value.Tail));
    }

    public WakeQueue Timers { get; }

    public WakeQueue Messages { get; }

    public List<WakeQueue> All { get; } = [];

    public Dictionary<(WakeQueue, bool), Backlog>.ValueCollection Backlogs => backlogs.Values;

    /// <summary>Where a due value belongs. The messages for one receiver are one piece of work, and so are the effects
    /// of one lane.</summary>
    public (Backlog Backlog, StateKey Work) PlaceOf(StateKey value, ValueKind kind, string tail, long dueMs)
    {
        var (queue, name) = kind switch
        {
            ValueKind.Effect => (OfEffects(EffectNames.ClassOf(tail)).Attempts, EffectNames.LaneOf(value.Name)),
            ValueKind.Outbox => (Messages, value.Name[..(value.Name.LastIndexOf('/') + 1)]),
            ValueKind.Mark or ValueKind.Bundle or ValueKind.Part => (Messages, value.Name),
            _ => (Timers, value.Name),
        };
        return (backlogs[(queue, dueMs <= DueTimes.LastAtOnceMs)], value with { Name = name });
    }

    /// <inheritdoc cref="Backlog.StartsUntilMs"/>
    public long StartsUntilMs(WakeQueue queue, long nowMs) =>
        Math.Min(backlogs[(queue, true)].StartsUntilMs(nowMs), backlogs[(queue, false)].StartsUntilMs(nowMs));

    public EffectQueues OfLane(StateKey lane) =>
        OfEffects(EffectNames.ClassOf(ValueNames.Parse(lane.Name)!.Value.Tail));

    /// <summary>An entity's timers run one after the other, because the next occurrence of one can be due before
    /// another. Other work must not wait behind them, as a timer can wait for it.</summary>
    private static string GroupOfTimer(StateKey value) =>
        $"{value.Key}\0{(ValueNames.Parse(value.Name) is (var type, ValueKind.Timer, _) ? type : value.Name)}";

    private EffectQueues OfEffects(string name)
    {
        if (effects.TryGetValue(name, out var known))
            return known;
        var running = (classes.GetValueOrDefault(name)?.Options.MaxConcurrency ?? 0) + ExtraEffects;
        var attempts = Register(new(running, running, static _ => ""));
        var handlers = Register(new(Math.Max(running, MaxRunning), MaxForOneEntity, static lane => lane.Key));
        return effects[name] = new(attempts, handlers, maxQueued);
    }

    private WakeQueue Register(WakeQueue queue)
    {
        All.Add(queue);
        backlogs[(queue, true)] = new(queue, maxQueued, DueTimes.LastAtOnceMs);
        backlogs[(queue, false)] = new(queue, maxQueued, long.MaxValue);
        return queue;
    }
}
