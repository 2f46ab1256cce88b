using Divvy.Client.Storage;
using Divvy.Rpc.Sharding;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>The pending work that an operator has selected: messages, effects, timers and calls of handlers that are
/// stored and not parked. Counting and dropping both ask it, so a preview shows what a drop takes.</summary>
/// <param name="order">The operator's filters.</param>
/// <param name="nowMs">The Unix time by which timers are due.</param>
internal sealed class PendingSelection(OperatorPending order, long nowMs)
{
    public bool SkipsHandler => order.SkipsHandler;

    /// <summary>The occurrences of a timer are selected until this time.</summary>
    public DateTimeOffset Until =>
        DateTimeOffset.FromUnixTimeMilliseconds(order.UntilMs > 0 ? Math.Min(order.UntilMs, nowMs) : nowMs);

    /// <exception cref="ShardStoreException">The store has failed, or the shard has left.</exception>
    public async Task<OperatorResponse> CountAsync(OpenShard shard, IEnumerable<StateEntry> entries)
    {
        var tally = new WorkTally();
        foreach (var entry in entries)
        {
            if (Select(entry) is { } item)
                tally.Add(item);
            if (await OpenBundleAsync(shard, entry).ConfigureAwait(false) is not { } bundle)
                continue;
            foreach (var message in bundle.Waiting.Select(one => Select(bundle.Sender.Type, one)).OfType<WorkItem>())
                tally.Add(message);
        }

        return new() { Outcome = OperatorOutcome.Done, Pending = { tally.ToCounts() } };
    }

    /// <summary>Null: the value is no bundle that can have selected messages.</summary>
    /// <exception cref="ShardStoreException">The store has failed, or the shard has left.</exception>
    public async Task<OpenBundle?> OpenBundleAsync(OpenShard shard, StateEntry entry)
    {
        if (ValueNames.Parse(entry.Key.Name) is not (var type, ValueKind.Bundle, not "") || !Allows(order.Class, type))
            return null;
        return order.Kind is "" or WorkGroup.Message or WorkGroup.Handler
            ? await OpenBundle.ReadAsync(shard, new() { Type = type, Key = entry.Key.Key }, entry).ConfigureAwait(false)
            : null;
    }

    /// <summary>Null: the value is something else, is malformed, or is not selected.</summary>
    public WorkItem? Select(StateEntry entry)
    {
        var bytes = entry.Value.GetValueOrDefault().Span;
        try
        {
            return ValueNames.Parse(entry.Key.Name) switch
            {
                (var type, ValueKind.Outbox, _) => Select(type, Envelope.Parser.ParseFrom(bytes)),
                (var type, ValueKind.Effect, _) => Select(type, Message.Parser.ParseFrom(bytes)),
                (var type, ValueKind.Timer, _) => Select(type, StoredTimer.Parser.ParseFrom(bytes)),
                _ => null,
            };
        }
        catch (Exception malformed) when (malformed is InvalidProtocolBufferException or ArgumentOutOfRangeException)
        {
            return null;
        }
    }

    public WorkItem? Select(string type, Envelope envelope) =>
        Filter(WorkItem.OfMessage(type, envelope), isHandler: envelope.Message?.IsOutcome == true);

    /// <summary>All that is left of a cancelled effect is the call of its handler.</summary>
    public WorkItem? Select(string type, Message effect) =>
        Filter(WorkItem.OfEffect(type, effect), isHandler: effect.Effect is not { IsCancelled: false });

    public WorkItem? Select(string type, StoredTimer timer)
    {
        if (timer.Message is not { Invocation.Method: var method } message)
            return null;
        var dueMs = TimerPolicy.DueOf(timer).ToUnixTimeMilliseconds();
        var group = message.Attempts > 0
            ? new WorkGroup(WorkGroup.Retrying, WorkGroup.Timer, type, method, WorkGroup.CauseOf(message.Error))
            : new WorkGroup(dueMs <= nowMs ? WorkGroup.Due : WorkGroup.Scheduled, WorkGroup.Timer, type, method, "");
        return Filter(new(group, dueMs), isHandler: false);
    }

    private static bool Allows(string wanted, string actual) => wanted is "" || wanted == actual;

    private WorkItem? Filter(WorkItem? found, bool isHandler)
    {
        if (found is not { } item)
            return null;
        var group = isHandler ? item.Group with { Kind = WorkGroup.Handler } : item.Group;
        // A message in a bundle has no time yet, and may be newer.
        var isInTime = order.UntilMs == 0 || (item.SinceMs > 0 && item.SinceMs <= order.UntilMs);
        var isSelected = isInTime && Allows(order.Kind, group.Kind) && Allows(order.Class, group.Class)
            && Allows(order.Method, group.Method);
        return isSelected ? item with { Group = group } : null;
    }
}
