using Divvy.Client.Etcd;
using Divvy.Coordination.Layout;
using Divvy.Core.Identity;
using Divvy.Etcd;
using Divvy.Ownership.Mirror;
using Divvy.Ownership.Timing;
using Microsoft.Extensions.Logging;

namespace Divvy.Coordination.Mirror;

/// <summary>What this server knows of the store: everything, as an immutable snapshot, kept current by one
/// watch.</summary>
/// <remarks>
/// <para>All keys lie in one range of the key space (<see cref="StoreLayout"/>), so one read and one watch show
/// sessions, shard records, configurations and elections in the order in which they really changed: each snapshot is
/// the store as it was at one revision. A snapshot may be behind the store. That is safe, because it only proposes:
/// every write compares what it was decided by (R6).</para>
/// <para>When the history was compacted behind the watch, everything is read again, and observers are told the
/// difference, as if they had watched. Observers run on the mirror's loop: they note what is due and return.
/// Thread-safe.</para>
/// <para>A store that was restored or replaced is not followed. Everything in a server compares revisions, and the
/// store would issue generations again. So the mirror stays as it is until the generations are being raised (R21), and
/// its owner then starts a new server.</para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StoreMirror
{
    /// <summary>Keys per request when everything is read.</summary>
    public const int PageSize = 5_000;

    internal const string WentBackCause =
        "the store lacks changes that this server has seen. If it was restored or replaced, run"
        + " 'divvy store raise-generations'";

    private static readonly TimeSpan RaiseCheckInterval = TimeSpan.FromSeconds(1);

    private readonly IEtcdClient store;
    private readonly StoreLayout layout;
    private readonly TimeProvider time;
    private readonly ILogger<StoreMirror> logger;
    private readonly SnapshotEditor editor;
    private readonly EtcdRange range;
    private readonly string rangeEnd;
    private readonly Lock gate = new();
    private readonly TaskCompletionSource superseded = NewSignal();

    // Not disposed: it has no timer.
    private readonly CancellationTokenSource lossNoted = new();
    private Action<MirrorUpdate>[] observers = [];
    private TaskCompletionSource changed = NewSignal();
    private volatile StoreSnapshot current = StoreSnapshot.Empty;
    private volatile bool wentBack;
    private bool failing;
    private LastWrite? lastWrite;

    /// <summary>The last change that the watch has delivered since everything was read.</summary>
    private WatchEvent? last;

    public StoreMirror(IEtcdClient store, StoreLayout layout, TimeProvider time, ILogger<StoreMirror> logger)
    {
        this.store = store;
        this.layout = layout;
        this.time = time;
        this.logger = logger.Escaped();
        editor = new SnapshotEditor(layout, this.logger.UnreadableValue);
        rangeEnd = layout.RangeEnd;
        range = EtcdRange.Between(layout.RangeStart, rangeEnd);
    }

    public StoreSnapshot Current => current;

    /// <summary>Null: this server has written no values as keys, or their stamp was deleted.</summary>
    internal LastWrite? LastWrite => Volatile.Read(ref lastWrite);

    /// <summary>The store was read at least once.</summary>
    public bool IsSynced => current.Revision != Revision.None;

    /// <summary>The store lacks changes that the mirror has seen. The mirror then never changes again.</summary>
    internal bool StoreWentBack => wentBack || lossNoted.IsCancellationRequested;

    /// <summary>Called once, on the mirror's loop, when <see cref="StoreWentBack"/> becomes true.</summary>
    internal Func<Task>? Stopped { get; set; }

    /// <summary>Completes when the store has gone back, and a new server can safely use it.</summary>
    internal Task Superseded => superseded.Task;

    /// <summary>Calls the observer with every update after the returned snapshot, in order, one at a time; an update
    /// that the snapshot already contains may be delivered again. Observers must not throw and must not block.
    /// </summary>
    public StoreSnapshot Attach(Action<MirrorUpdate> observer)
    {
        lock (gate)
        {
            observers = [.. observers, observer];
            return current;
        }
    }

    public void Detach(Action<MirrorUpdate> observer)
    {
        lock (gate)
            observers = [.. observers.Where(other => other != observer)];
    }

    /// <summary>Waits until everything up to a revision is known. The revision must be one at which a key of ours
    /// changed: other changes of the store are not seen.</summary>
    public Task<StoreSnapshot> WaitForAsync(Revision revision, CancellationToken cancellationToken) =>
        WaitUntilAsync(snapshot => snapshot.Revision >= revision, cancellationToken);

    /// <summary>Waits until a snapshot satisfies the condition, and returns that snapshot.</summary>
    public async Task<StoreSnapshot> WaitUntilAsync(
        Func<StoreSnapshot, bool> condition, CancellationToken cancellationToken)
    {
        while (true)
        {
            Task signal;
            StoreSnapshot snapshot;
            lock (gate)
                (signal, snapshot) = (changed.Task, current);
            if (condition(snapshot))
                return snapshot;
            await signal.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Keeps the mirror current until it is cancelled, through every failure of the store.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var backoff = new Backoff(time);
        using var following = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lossNoted.Token);
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                if (wentBack)
                {
                    await WatchForRaiseAsync(cancellationToken).ConfigureAwait(false);
                }
                else if (!StoreWentBack && await TryReadEverythingAsync(following.Token).ConfigureAwait(false))
                {
                    backoff.Reset();
                    await FollowAsync(following.Token).ConfigureAwait(false);
                }
                else
                {
                    wentBack = true;
                    logger.StoreWentBack(current.Revision.Value);
                    await (Stopped?.Invoke() ?? Task.CompletedTask).ConfigureAwait(false);
                }
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }
            catch (OperationCanceledException) when (lossNoted.IsCancellationRequested)
            {
                // The next round stops following.
            }
            catch (EtcdException failure)
            {
                if (!failing)
                    logger.MirrorFailing(failure.Message);
                failing = true;
                await backoff.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    internal void NoteWrite(LastWrite write)
    {
        lock (gate)
            lastWrite = lastWrite?.Revision > write.Revision ? lastWrite : write;
    }

    /// <summary>The store lacks a write that it has acknowledged through any server.</summary>
    internal void NoteLoss() => lossNoted.CancelSafely();

    internal void ForgetWrite(LastWrite write)
    {
        lock (gate)
            lastWrite = lastWrite == write ? null : lastWrite;
    }

    /// <summary>False: the store has gone back.</summary>
    private async Task<bool> TryReadEverythingAsync(CancellationToken cancellationToken)
    {
        if (await HasLastChangeAsync(cancellationToken).ConfigureAwait(false) == false)
            return false;
        var everything = new List<Kv>();
        var rest = range;
        var at = 0L;
        while (true)
        {
            var page = await store.GetAsync(
                rest, new GetOptions { Limit = PageSize, Revision = at }, cancellationToken).ConfigureAwait(false);
            at = at == 0 ? page.Revision : at;
            everything.AddRange(page.Items);
            if (!page.More || page.Items.Count == 0)
                break;
            rest = EtcdRange.Between(page.Items[^1].Key + '\0', rangeEnd);
        }
        var update = editor.Replace(current, new Revision(at), everything);
        if (HistoryCheck.IsBehind(update.Snapshot, current)
            || HistoryCheck.IsOfAnotherCluster(update.Snapshot, current))
            return false;
        if (failing || !IsSynced)
            logger.MirrorSynced(at, everything.Count);
        failing = false;
        last = null;
        Publish(update);
        return true;
    }

    private async Task FollowAsync(CancellationToken cancellationToken)
    {
        var options = new WatchOptions { StartRevision = current.Revision.Value + 1, ReportsResumption = true };
        await foreach (var batch in store.WatchAsync(range, options, cancellationToken).ConfigureAwait(false))
        {
            if (batch.IsCompacted)
            {
                logger.WatchCompacted(batch.CompactRevision, current.Revision.Value);
                return;
            }
            // Without a proof that the history is the same, everything is read again.
            if (batch.IsResumption && await HasLastChangeAsync(cancellationToken).ConfigureAwait(false) != true)
                return;
            if (batch.Events.Count == 0)
                continue;
            last = batch.Events[^1];
            Publish(editor.Apply(current, new Revision(batch.Revision), batch.Events));
        }
    }

    /// <summary>Null: there is no such change, or the store has compacted it.</summary>
    private async Task<bool?> HasLastChangeAsync(CancellationToken cancellationToken)
    {
        if (LastWrite is { } write)
        {
            var read = await store.GetAsync(EtcdRange.Key(write.Key), null, cancellationToken).ConfigureAwait(false);
            if (write.IsLost(read.First, read.Revision))
                return false;
        }
        return last is null ? null : await HistoryCheck.HasAsync(store, last, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Another server may have replaced the mark of the restore with a higher floor already.</summary>
    private async Task WatchForRaiseAsync(CancellationToken cancellationToken)
    {
        var txn = EtcdTxn.If().Then(EtcdOp.Get(layout.Restored), EtcdOp.Get(layout.GenerationFloor));
        var read = await store.TxnAsync(txn, cancellationToken).ConfigureAwait(false);
        var floor = ClusterFacts.None.With(layout, layout.GenerationFloor, read.Range(1).First).Floor;
        if (read.Range(0).First is not null || floor.Generation > current.Cluster.Floor.Generation)
            superseded.TrySetResult();
        await Task.Delay(RaiseCheckInterval, time, cancellationToken).ConfigureAwait(false);
    }

    private void Publish(MirrorUpdate update)
    {
        TaskCompletionSource signal;
        Action<MirrorUpdate>[] told;
        lock (gate)
        {
            current = update.Snapshot;
            told = observers;
            signal = changed;
            changed = NewSignal();
        }
        try
        {
            foreach (var observer in told)
                Tell(observer, update);
        }
        finally
        {
            signal.SetResult();
        }
    }

    /// <summary>What an observer missed it would never hear of again, so one that fails must not keep the others from
    /// hearing it.</summary>
    private void Tell(Action<MirrorUpdate> observer, MirrorUpdate update)
    {
        try
        {
            observer(update);
        }
        catch (Exception failure)
        {
            logger.ObserverFailed(failure);
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
