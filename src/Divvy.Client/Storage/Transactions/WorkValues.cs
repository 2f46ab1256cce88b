using Divvy.Rpc;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Client.Storage;

/// <summary>Applies the commands of entities and operators to stored work, as <see cref="WorkMachine"/> decides them,
/// and removes what ended work has left (E22 and E25 in docs/design/entities.md).</summary>
/// <param name="transaction">Gets the changes.</param>
/// <param name="type">The entity's class.</param>
/// <param name="key">Its key.</param>
internal readonly struct WorkValues(ShardTransaction transaction, string type, string key)
{
    /// <summary>The most values that a command changes in a transaction without room: the work, the first page of its
    /// journal, and the note of the cleanup.</summary>
    public const int ChangesOfCommand = 3;

    /// <summary>Whether the transaction takes changes that could also follow later.</summary>
    public bool HasRoom => transaction.Changes.Count < ValueMethods.MaxChanges / 2;

    /// <summary>The values whose names have a prefix, as the transaction sees them.</summary>
    public IEnumerable<(StateKey Key, StoredValue Value)> List(string prefix)
    {
        var own = transaction.Changes.Keys.Where(value => value.Name.StartsWith(prefix, StringComparison.Ordinal));
        foreach (var value in transaction.ListAhead(new(key, prefix)).Union(own).ToList())
        {
            if (transaction.Find(value) is { } stored)
                yield return (value, stored);
        }
    }

    /// <summary>Applies a command. False: the value is no work, or stays as it is.</summary>
    /// <param name="value">The value.</param>
    /// <param name="command">The command.</param>
    /// <param name="incarnation">The incarnation that a deletion ends.</param>
    public bool Apply(StateKey value, WorkInput command, long incarnation = 0)
    {
        if (transaction.Find(value) is not { } stored || stored.ToWork(value, nowMs: 0) is not { } work)
            return false;
        var state = work.State with
        {
            IsOfFormerIncarnation = work.Incarnation < incarnation,
            IsHalfDone = work.Turn is { } turn && transaction.Contains(new(key, $"{turn.JournalName(type)}0")),
        };
        switch (WorkMachine.Next(state, command))
        {
            case WorkStep.Remove:
                transaction.Remove(value);
                CutJournal(work.Turn!.Value, pages: 0);
                return true;
            case WorkStep.Restart:
                var order = ValueNames.Of(type, ValueKind.Retry, ValueNames.Parse(value.Name)!.Value.Tail);
                transaction.Store(new(key, order), StoredValue.Due([]));
                return true;
            case WorkStep.Stop:
                Stop(value, stored, work.State.Phase);
                return true;
            case WorkStep.Keep when command == WorkInput.Cancel && state is { Kind: WorkKind.Timer, IsHalfDone: true }:
                var parked = Parked.Parser.ParseFrom(stored.Memory.Span);
                if (!parked.IsTimerGone)
                    transaction.Store(value, new(new Parked(parked) { IsTimerGone = true }.ToByteArray(), 0));
                return false;
            default:
                return false;
        }
    }

    /// <summary>Removes all but the first pages of a journal. Those must no longer link the others.</summary>
    public void CutJournal(TurnIdentity turn, int pages)
    {
        var name = turn.JournalName(type);
        var wasRemoved = pages == 0 && transaction.Remove(new(key, $"{name}0"));
        for (var index = Math.Max(1, pages); transaction.Contains(new(key, $"{name}{index}")); index++)
        {
            if (!TryRemove(new(key, $"{name}{index}")))
                return;
        }

        if (wasRemoved)
            RemoveEpochIfUnused(turn.EpochName(type));
    }

    /// <summary>An epoch protects the receipts that a parked turn needs, so it ends with its lane's last journal.
    /// One that expires does not count, because it is not that of a parked turn.</summary>
    public void RemoveEpochIfUnused(string name)
    {
        if (!transaction.Contains(new(key, name)))
            return;
        var lane = List(name[..^TurnIdentity.Epoch.Length]).Where(one => one.Value.ExpiresMs == 0);
        if (lane.All(one => one.Key.Name.EndsWith(TurnIdentity.Epoch, StringComparison.Ordinal)))
            TryRemove(new(key, name));
    }

    /// <summary>Removes a value that nothing needs. False: it is left to a cleanup.</summary>
    public bool TryRemove(StateKey value)
    {
        if (HasRoom)
            return transaction.Remove(value);
        RequestCleanup();
        return false;
    }

    /// <summary>Has the owner continue in the background.</summary>
    public void RequestCleanup(Action<Cleanup>? add = null)
    {
        var value = new StateKey(key, ValueNames.Of(type, ValueKind.Cleanup));
        var cleanup = Cleanup.Parser.ParseFrom(transaction.Find(value)?.Bytes ?? []);
        add?.Invoke(cleanup);
        transaction.Store(value, StoredValue.Due(cleanup.ToByteArray()));
    }

    /// <summary>Cancels the parked occurrences of timers.</summary>
    /// <param name="timers">For each name, the Unix time until which they were parked.</param>
    public void CancelParked(IReadOnlyDictionary<string, long> timers)
    {
        Dictionary<string, long> left = [];
        foreach (var (value, stored) in List(ValueNames.Of(type, ValueKind.Parked)))
        {
            // Most other work need not be parsed.
            if (stored.Memory.Span.IndexOf("timer/"u8) < 0)
                continue;
            var parked = Parked.Parser.ParseFrom(stored.Memory.Span);
            if (parked.FindCancelledTimer(timers) is not { } name)
                continue;
            if (HasRoom)
                Apply(value, WorkInput.Cancel);
            else
                left[name] = Math.Max(parked.ParkedMs, left.GetValueOrDefault(name));
        }

        if (left.Count > 0)
            RequestCleanup(cleanup => cleanup.CancelledTimers.MergeFrom(left));
    }

    /// <summary>Cancels those of some effects that are parked.</summary>
    public void CancelParked(IEnumerable<string> effects)
    {
        List<string> left = [];
        foreach (var id in effects)
        {
            var value = new StateKey(key, ValueNames.Of(type, ValueKind.Parked, Parked.IdOf(id)));
            var bytes = transaction.Changes.Sum(change => change.Value?.Memory.Length ?? 0);
            if (HasRoom && bytes < ValueMethods.MaxBytes / 2)
                Apply(value, WorkInput.Cancel);
            else if (transaction.Contains(value))
                left.Add(id);
        }

        if (left.Count > 0)
            RequestCleanup(cleanup => cleanup.CancelledEffects.Add(left));
    }

    /// <summary>The owner ends a running attempt when it sees the change, and then tells the failure handler.</summary>
    private void Stop(StateKey value, StoredValue stored, WorkPhase phase)
    {
        var effect = phase == WorkPhase.Parked
            ? Parked.Parser.ParseFrom(stored.Memory.Span).Message
            : Message.Parser.ParseFrom(stored.Memory.Span);
        effect.Effect.IsCancelled = true;
        transaction.Remove(value);
        transaction.Store(new(key, EffectNames.Of(type, effect)), StoredValue.Due(effect.ToByteArray()));
    }
}
