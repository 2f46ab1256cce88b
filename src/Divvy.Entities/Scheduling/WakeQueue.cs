using Divvy.Client.Storage;

namespace Divvy.Entities;

/// <summary>Which work is due when, and which is running. A piece of work never runs twice at once. Reads no clock,
/// sends nothing, not thread-safe.</summary>
/// <param name="maxRunning">How much runs at once.</param>
/// <param name="maxInGroup">How much of that can be of one group, so that a slow group leaves room for others.</param>
/// <param name="groupOf">The entity that a piece of work waits for.</param>
internal sealed class WakeQueue(int maxRunning, int maxInGroup, Func<StateKey, string> groupOf)
{
    private readonly Dictionary<StateKey, long> due = [];
    private readonly PriorityQueue<StateKey, (long DueMs, long Order)> order = new();

    /// <summary>With the time for which it was taken.</summary>
    private readonly Dictionary<StateKey, long> running = [];

    private readonly Dictionary<string, Group> groups = [];
    private long added;

    public int Count => due.Count;

    public int RunningCount => running.Count;

    public bool HasFreePlace => running.Count < maxRunning;

    /// <summary>When the first work is due, except what waits for its group.</summary>
    public long EarliestMs => order.TryPeek(out _, out var next) ? next.DueMs : long.MaxValue;

    /// <summary>When <see cref="TryTake"/> may next succeed, unless something is added or ends.</summary>
    public long NextMs => HasFreePlace ? EarliestMs : long.MaxValue;

    /// <summary>Whether the work is waiting or running.</summary>
    public bool Contains(StateKey work) => due.ContainsKey(work) || running.ContainsKey(work);

    /// <summary>The earlier of two times counts. Work that finds itself early adds itself again.</summary>
    public void Add(StateKey work, long dueMs)
    {
        if (due.TryGetValue(work, out var known) && known <= dueMs)
            return;
        due[work] = dueMs;
        if (!running.ContainsKey(work))
            order.Enqueue(work, (dueMs, added++));
    }

    public bool TryTake(long nowMs, out StateKey work)
    {
        while (NextMs <= nowMs && order.TryDequeue(out work, out var at))
        {
            if (!IsWaiting(work, at.DueMs))
                continue;
            var name = groupOf(work);
            var group = groups.GetValueOrDefault(name) ?? (groups[name] = new());
            if (group.Running == maxInGroup || (group.First is { } first && first != work))
            {
                (group.Held ??= new()).Enqueue(work, at);
                continue;
            }

            group.Running++;
            group.First = null;
            running[work] = at.DueMs;
            return due.Remove(work);
        }

        work = default;
        return false;
    }

    /// <summary>Whether running work was taken too early: it is due later than it was queued, or other work of its
    /// group is due before it.</summary>
    public bool IsOutOfOrder(StateKey work, long dueMs) => dueMs > running[work]
        || (groups[groupOf(work)].Held is { } held && held.TryPeek(out _, out var next) && next.DueMs < dueMs);

    /// <summary>Adds running work again, and starts nothing else of its group before it.</summary>
    public void AddFirst(StateKey work, long dueMs)
    {
        groups[groupOf(work)].First = work;
        Add(work, dueMs);
    }

    public void End(StateKey work)
    {
        running.Remove(work);
        if (due.TryGetValue(work, out var dueMs))
            order.Enqueue(work, (dueMs, added++));
        var name = groupOf(work);
        var group = groups[name];
        while (group.Held?.TryDequeue(out var held, out var at) == true)
        {
            if (!IsWaiting(held, at.DueMs))
                continue;
            order.Enqueue(held, at);
            break;
        }

        if (--group.Running == 0 && group is { First: null, Held: null or { Count: 0 } })
            groups.Remove(name);
    }

    private bool IsWaiting(StateKey work, long atMs) =>
        due.TryGetValue(work, out var dueMs) && dueMs == atMs && !running.ContainsKey(work);

    private sealed class Group
    {
        public int Running { get; set; }

        public StateKey? First { get; set; }

        public PriorityQueue<StateKey, (long DueMs, long Order)>? Held { get; set; }
    }
}
