using Divvy.Consensus.Raft;

namespace Divvy.Store.Replication;

/// <summary>Decides how much of the applied log stays in memory: enough that a member a little behind needs no
/// snapshot, and everything after a snapshot that is on its way to a member.</summary>
internal sealed class TrailingLog(ReplicaOptions options, LogIndex start)
{
    private readonly SortedDictionary<NodeId, (LogIndex From, TimeSpan Until)> pins = [];
    private LogIndex mark = start;
    private EntryId last;
    private long previousBytes;
    private long bytes;
    private TimeSpan markedAt;

    /// <summary>Notes applied entries. Returns up to where the log may be released now.</summary>
    public LogIndex? Applied(EntryId entry, long size, TimeSpan now)
    {
        last = entry;
        bytes += size;
        var entries = (long)(last.Index - mark);
        var isDue = entries >= options.TrailingEntries || bytes >= ReplicaOptions.TrailingBytes;

        // The full batches of a bulk load are both many and large, and would take the most that either limit allows.
        isDue |= entries >= options.TrailingEntries / 4 && bytes >= ReplicaOptions.TrailingBytes / 4;
        return isDue ? Mark(now) : null;
    }

    /// <summary>Releases large entries when few others follow them. Returns the last applied entry too.</summary>
    public (EntryId Last, LogIndex UpTo)? Age(TimeSpan now)
    {
        var isDue = previousBytes + bytes > ReplicaOptions.RestingBytes && now - markedAt >= ReplicaOptions.TrailingAge;
        return isDue && pins.Count == 0 ? (last, Mark(now)) : null;
    }

    public void Restart(LogIndex at)
    {
        mark = at;
        previousBytes = 0;
        bytes = 0;
    }

    /// <summary>A snapshot is about to be made for a member: what follows it will be needed.</summary>
    public void Pin(NodeId member, LogIndex from) => pins[member] = (from, TimeSpan.MaxValue);

    public void Sent(NodeId member, TimeSpan until)
    {
        if (pins.TryGetValue(member, out var pin))
            pins[member] = (pin.From, until);
    }

    public void Forget(TimeSpan now)
    {
        foreach (var member in pins.Where(pin => pin.Value.Until <= now).Select(pin => pin.Key).ToArray())
            pins.Remove(member);
    }

    private LogIndex Mark(TimeSpan now)
    {
        var upTo = mark;
        mark = last.Index;
        previousBytes = bytes;
        bytes = 0;
        markedAt = now;
        foreach (var (from, _) in pins.Values)
            upTo = LogIndex.Min(upTo, from);
        return upTo;
    }
}
