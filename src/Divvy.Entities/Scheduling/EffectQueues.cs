using Divvy.Client.Storage;
using Divvy.Records;

namespace Divvy.Entities.Scheduling;

/// <summary>The due effects of one shard, with a queue for each class. So the backlog of one provider takes no room
/// from timers, messages or other providers. Reads no clock, not thread-safe.</summary>
/// <param name="classes">The classes that this version hosts.</param>
/// <param name="maxQueued">How many lanes of a class are kept. The others are left to a later scan.</param>
internal sealed class EffectQueues(IReadOnlyDictionary<string, HostedEffect> classes, int maxQueued)
{
    /// <summary>For a class that this version lacks, whose attempts fail at once.</summary>
    private const int DefaultRunning = 16;

    private readonly Dictionary<string, WakeQueue> queues = [];
    private readonly HashSet<WakeQueue> overflowed = [];

    public Dictionary<string, WakeQueue>.ValueCollection All => queues.Values;

    /// <param name="value">The stored effect.</param>
    /// <param name="tail">The part of its name that follows the kind.</param>
    /// <param name="dueMs">When it is due.</param>
    public void Add(StateKey value, string tail, long dueMs)
    {
        var name = EffectNames.ClassOf(tail);
        if (!queues.TryGetValue(name, out var queue))
        {
            // The limiter of the class decides how many attempts run. The rest store outcomes, or run handlers.
            var running = (classes.GetValueOrDefault(name)?.Options.MaxConcurrency ?? 0) + DefaultRunning;
            queue = new(running, running, static _ => "");
            queues[name] = queue;
        }

        if (queue.Count < maxQueued)
            queue.Add(value with { Name = EffectNames.LaneOf(value.Name) }, dueMs);
        else
            overflowed.Add(queue);
    }

    /// <summary>Whether a queue that has left effects to a later scan has nearly run empty since the last call.
    /// </summary>
    public bool TakeNeedForScan() =>
        overflowed.Count > 0 && overflowed.RemoveWhere(queue => queue.Count < maxQueued / 10) > 0;
}
