using Divvy.Client.Storage;

namespace Divvy.Entities.Scheduling;

/// <summary>Which work is due when, and which is running. A piece of work never runs twice at once. Reads no clock,
/// sends nothing, not thread-safe.</summary>
internal sealed class WakeQueue(int maxRunning)
{
    private readonly Dictionary<StateKey, long> due = [];
    private readonly PriorityQueue<StateKey, (long DueMs, long Order)> order = new();
    private readonly HashSet<StateKey> running = [];
    private long added;

    public int Count => due.Count;

    public int RunningCount => running.Count;

    /// <summary>When <see cref="TryTake"/> may next succeed; null: not before something is added or ends.</summary>
    public long? NextMs => running.Count < maxRunning && order.TryPeek(out _, out var next) ? next.DueMs : null;

    /// <summary>The earlier of two times counts. Work that finds itself early adds itself again.</summary>
    public void Add(StateKey work, long dueMs)
    {
        if (due.TryGetValue(work, out var known) && known <= dueMs)
            return;
        due[work] = dueMs;
        if (!running.Contains(work))
            order.Enqueue(work, (dueMs, added++));
    }

    public bool TryTake(long nowMs, out StateKey work)
    {
        while (NextMs <= nowMs && order.TryDequeue(out work, out var at))
        {
            if (due.TryGetValue(work, out var dueMs) && dueMs == at.DueMs && running.Add(work))
                return due.Remove(work);
        }

        work = default;
        return false;
    }

    public void End(StateKey work)
    {
        running.Remove(work);
        if (due.TryGetValue(work, out var dueMs))
            order.Enqueue(work, (dueMs, added++));
    }
}
