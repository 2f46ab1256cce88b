using System.Collections.Concurrent;
using Divvy.Client.Storage;
using Divvy.StorageFormats;

namespace Divvy.Testing;

/// <summary>Follows the commits of a run, to know the stored work that is due or waits for a retry. Thread-safe.
/// </summary>
internal sealed class UnfinishedWork(RunLog log)
{
    private readonly ConcurrentDictionary<(string Space, StateKey Key), Item> work = [];
    private readonly ConcurrentDictionary<Guid, Step> expectedToPark = [];

    /// <summary>Valid while nothing is running. Some may be gone, because a move can cut off the reply to a commit.
    /// </summary>
    public IEnumerable<(string Space, StateKey Key)> Retries =>
        work.Where(one => !one.Value.IsScheduled).Select(one => one.Key);

    /// <summary>Null: there are only timers whose time has not come.</summary>
    public long? EarliestMs(long nowMs) =>
        work.Values.Where(one => !one.IsScheduled || one.DueMs <= nowMs).Min(one => (long?)one.DueMs);

    public bool HasDueMessages(long nowMs) =>
        work.Values.Any(one => one.Kind is ValueKind.Outbox or ValueKind.Bundle && one.DueMs <= nowMs);

    /// <summary>A fault leaves the effect no other way, so only the scenario can tell whether that does harm.</summary>
    public void ExpectParked(Guid effect, Step attempt) => expectedToPark[effect] = attempt;

    public void Apply(string space, ChangeSet changes)
    {
        foreach (var change in changes)
        {
            if (change is { Kind: ValueKind.Parked, Value: { } parked })
                NoteParked(Parked.Parser.ParseFrom(parked.Memory.Span).Message);
            if (change.Kind is not (ValueKind.Timer or ValueKind.Outbox or ValueKind.Bundle or ValueKind.Effect))
                continue;
            if (change.Value?.DueMs is not { } dueMs)
            {
                work.TryRemove((space, change.Key), out _);
                continue;
            }

            var isScheduled = change.Kind == ValueKind.Timer && !HasFailed(change.Value);
            work[(space, change.Key)] = new(change.Kind, dueMs, isScheduled);
        }
    }

    private static bool HasFailed(StoredValue timer) =>
        StoredTimer.Parser.ParseFrom(timer.Memory.Span).Message.Attempts > 0;

    private void NoteParked(Message message)
    {
        if (Guid.TryParse(message.Effect?.Id, out var effect) && expectedToPark.TryGetValue(effect, out var attempt))
            log.Add($"{attempt.Name} is parked. Give it a failure handler, or name it in ParkableEffects");
        else
            log.AddProblem($"{message.Invocation.Method} was parked, and would need an operator.");
    }

    private readonly record struct Item(ValueKind Kind, long DueMs, bool IsScheduled);
}
