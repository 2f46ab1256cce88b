using System.Collections.Immutable;
using Divvy.Consensus.Raft;

namespace Divvy.Store.Replication;

/// <summary>Makes durable what the core asked to be kept: everything that has gathered with one write and one
/// synchronisation. Its step is run by one thread at a time.</summary>
internal sealed class LogWriter(Replica replica, ILogStore log)
{
    private readonly Lock queueGate = new();
    private readonly ImmutableArray<Message>.Builder owed = ImmutableArray.CreateBuilder<Message>();
    private List<Item> queue = [];
    private List<Item> taken = [];
    private HardState? skipped;
    private HardState? earlier;
    private long steps;
    private volatile bool isWriting;

    /// <summary>How many steps have done their work on the disk.</summary>
    public long Steps => Interlocked.Read(ref steps);

    public bool BatchNeedsSync =>
        taken.Exists(static item => item.Ready is { } ready && (ready.MustSync || Applier.WaitsForDisk(ready)));

    public bool HasWork
    {
        get
        {
            lock (queueGate)
                return isWriting || queue.Count > 0;
        }
    }

    /// <param name="ready">What to keep.</param>
    /// <param name="snapshotFile">The file of its snapshot, if it has one.</param>
    public void Enqueue(RaftReady ready, ReceivedSnapshot? snapshotFile) => Add(new Item(ready, snapshotFile, null));

    /// <summary>True if nothing has to become durable before the Ready counts as persisted, so that the log's thread
    /// can sleep. A new commit index is written with whatever comes next.</summary>
    public bool TrySkip(RaftReady ready)
    {
        if (ready.MustSync || Applier.WaitsForDisk(ready))
            return false;
        lock (queueGate)
        {
            if (isWriting || queue.Count > 0)
                return false;
            skipped = ready.HardState ?? skipped;
            return true;
        }
    }

    /// <summary>Does something with the log, in turn.</summary>
    public void Post(Action action) => Add(new Item(null, null, action));

    /// <summary>Fixes what the next step writes; false when there is nothing. A simulation calls it before the step, so
    /// that time can pass in between.</summary>
    public bool TakeBatch()
    {
        replica.TakeInbox();
        lock (queueGate)
        {
            if (queue.Count == 0)
                return false;
            (queue, taken, earlier, skipped) = (taken, queue, skipped, null);
            isWriting = true;
            return true;
        }
    }

    /// <summary>Writes what is there; false when nothing was.</summary>
    public bool RunOnce()
    {
        if (!isWriting && !TakeBatch())
            return false;
        if (earlier is not null)
            log.Append(earlier, []);
        var sync = BatchNeedsSync;
        var last = 0ul;
        foreach (var item in taken)
        {
            if (item.Ready is not { } ready)
            {
                item.Action!();
                continue;
            }

            log.Append(ready.HardState, ready.Entries);
            last = ready.Number;
            owed.AddRange(ready.MessagesAfterPersist);
            if (ready.Snapshot is { } snapshot)
                replica.KeepSnapshot(snapshot, item.SnapshotFile!);
        }

        taken.Clear();
        var messages = owed.DrainToImmutable();
        if (sync)
            log.Commit(sync: true);
        Interlocked.Increment(ref steps);
        isWriting = false;
        if (!messages.IsEmpty)
            replica.Points.BeforeFollowerSend.Hit();
        if (last == 0)
            return true;
        replica.Points.BeforeAdvance.Hit();
        replica.Persisted(last, messages);
        return true;
    }

    private void Add(Item item)
    {
        lock (queueGate)
            queue.Add(item);
    }

    private readonly record struct Item(RaftReady? Ready, ReceivedSnapshot? SnapshotFile, Action? Action);
}
