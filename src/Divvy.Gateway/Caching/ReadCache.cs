using System.Collections.Concurrent;
using Divvy.Gateway.Copies;

namespace Divvy.Gateway.Caching;

/// <summary>Answers reads from memory, and sends one load at a time for each id, unless that is overdue.</summary>
/// <remarks>
/// <para>Promise: no read gets a value older than a write that was acknowledged before the read began. It rests on two
/// marks. A <see cref="WriteFence"/> changes when a write through this cache begins and when it ends, and when an owner
/// says that somebody else writes; an <see cref="OwnerMark"/> when the shard changes hands. A value is served only
/// while its <see cref="CopyLease"/> lives, so that an owner that cannot be heard need not count on it. A value without
/// one may be as old as its time to live, where others write.</para>
/// <para>A value is kept if both are the same after its load as before, and no write was under way; it is served as
/// long as they stay the same. So a load that a write or a move overtakes can never put its old value back.</para>
/// <para>Reads of the same id share a load. A reader may wait for one that is under way if nothing has been written
/// since it began, which is certain only if its answer was lent. Otherwise he waits for the next one, which begins
/// after he came, together with all who come meanwhile: so even a key that is written all the time costs one load at a
/// time.</para>
/// <para>A load that fails is retried once, for all who waited for it. A reader whose own request got a response does
/// not take part. A load is canceled when its last reader leaves. A hot key always has readers, so those who
/// come after two seconds share another load, and one request that hangs does not hold up all later ones.</para>
/// Thread-safe. Virtual time and seeded dice make it deterministic.
/// </remarks>
internal sealed class ReadCache<TId, TValue>(
    WriteFence fence, int maxEntries, long maxBytes, TimeProvider time, Random dice)
    where TId : notnull
    where TValue : class
{
    private const int Tries = 2;

    private static readonly TimeSpan overdueAfter = TimeSpan.FromSeconds(2);

    private readonly AnswerStore<TId, StoredValue> store = new(maxEntries, maxBytes, dice);
    private readonly ConcurrentDictionary<TId, LoadLane<TValue>> lanes = new();

    public int Count => store.Count;

    public long Bytes => store.Bytes;

    /// <summary>The id that a value is stored under, if that may differ from the id it was loaded by.</summary>
    public Func<TValue, TId>? IdOf { get; init; }

    /// <summary>Whether there is a value, even one that may no longer be served.</summary>
    public bool Contains(TId id) => store.TryGet(id, out _);

    /// <summary>The value, if it is there and may be served. Allocates nothing.</summary>
    public TValue? Find(in TId id, ulong hash, OwnerMark owner)
    {
        if (!store.TryGet(id, out var stored) || stored.Owner != owner)
            return null;
        var now = time.GetTimestamp();
        // The mark comes last: a lease that lives again has brought what ended meanwhile before.
        return now < stored.Expires && stored.Lease?.IsAlive(now) != false && stored.Mark == fence.Read(hash)
            ? stored.Value
            : null;
    }

    /// <summary>Reads a value: from memory, or by a load.</summary>
    /// <exception cref="OperationCanceledException">The reader left; the load goes on if others wait.</exception>
    public async Task<ReadResult<TValue>> ReadAsync(
        ReadRequest<TId, TValue> request, CancellationToken cancellationToken)
    {
        LoadedValue<TValue> loaded;
        var attempt = 0;
        var mayBeLate = true;
        while (true)
        {
            if (Join(request, out var stored, out var isLate, out var lane) is not { } load)
                return new(ReadOutcome.Hit, stored, null);
            try
            {
                loaded = await load.End.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                Leave(lane, load);
                throw;
            }
            if (load.IsOf(request.Load) && loaded.Failure is null)
                break;
            // Whatever is loading after this has begun since the reader came.
            var isTooOld = isLate && mayBeLate && !load.IsForLate;
            mayBeLate = false;
            if (!isTooOld && !(loaded.IsWorthRepeating && ++attempt < Tries))
                break;
        }
        return loaded.Value is { } value ? new(ReadOutcome.Loaded, value, null)
            : loaded.Failure is { } failure ? new(ReadOutcome.Failed, null, failure)
            : new(ReadOutcome.NotShared, null, null);
    }

    /// <summary>Forgets everything. A load under way may still leave its value, which is as new as any.</summary>
    public void Clear() => store.Clear();

    /// <summary>The load to wait for; null: the value came into the store meanwhile.</summary>
    private PendingLoad<TValue>? Join(
        in ReadRequest<TId, TValue> request, out TValue? stored, out bool isLate, out LoadLane<TValue> lane)
    {
        while (true)
        {
            lane = lanes.GetOrAdd(request.Id, static _ => new LoadLane<TValue>());
            lock (lane)
            {
                if (lane.Running is not null && time.GetElapsedTime(lane.Since) >= overdueAfter)
                    Close(request.Id, lane);
                if (lane.IsClosed)
                    continue;
                var mark = fence.Read(request.Hash);
                if (lane.Running is { } running)
                {
                    stored = null;
                    isLate = running.Mark == mark && !mark.IsWriting && running.Owner == request.Owner;
                    // A load without readers has been canceled.
                    isLate &= running.Readers > 0;
                    var joined = isLate
                        ? running
                        : lane.Next ??= new PendingLoad<TValue>(request.Load) { Owner = request.Owner };
                    joined.Readers++;
                    return joined;
                }
                isLate = false;
                // A load that ended since the first look has left its value here.
                stored = Find(request.Id, request.Hash, request.Owner);
                if (stored is not null)
                {
                    Close(request.Id, lane);
                    return null;
                }
                lane.Running = new PendingLoad<TValue>(request.Load) { Mark = mark, Owner = request.Owner };
                lane.Running.Readers++;
                lane.Since = time.GetTimestamp();
                _ = RunAsync(request.Id, request.Hash, lane, lane.Running);
                return lane.Running;
            }
        }
    }

    private static void Leave(LoadLane<TValue> lane, PendingLoad<TValue> load)
    {
        lock (lane)
        {
            if (--load.Readers > 0)
                return;
            if (lane.Next == load)
                lane.Next = null;
        }
        load.Cancel();
    }

    private async Task RunAsync(TId id, ulong hash, LoadLane<TValue> lane, PendingLoad<TValue> load)
    {
        // The reader's own work goes on first, and the lane's lock is not held over a load.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (true)
        {
            var began = time.GetTimestamp();
            var loaded = await load.RunAsync().ConfigureAwait(false);
            PendingLoad<TValue>? next;
            lock (lane)
            {
                load.IsForLate = loaded.Lease is { } lease
                    ? lease.IsAlive(time.GetTimestamp()) && load.Mark == fence.Read(hash)
                    : !loaded.IsUnlent;
                // An overdue load must not replace the value of a later one.
                if (!lane.IsClosed || Find(id, hash, load.Owner) is null)
                    Keep(id, hash, load, loaded, began);
                lane.Since = time.GetTimestamp();
                next = lane.Next;
                (lane.Running, lane.Next) = (next, null);
                if (next is null)
                    Close(id, lane);
                else
                    next.Mark = fence.Read(hash);
            }
            load.Complete(loaded);
            if (next is null)
                return;
            load = next;
        }
    }

    private void Keep(TId id, ulong hash, PendingLoad<TValue> load, LoadedValue<TValue> loaded, long began)
    {
        if (loaded.Value is not { } value || loaded.TimeToLive <= TimeSpan.Zero || load.Mark.IsWriting
            || load.Mark != fence.Read(hash))
            return;
        // An owner remembers a copy for so long, from when it was asked.
        var from = loaded.Lease is null ? time.GetTimestamp() : began;
        var expires = from + (long)(loaded.TimeToLive.TotalSeconds * time.TimestampFrequency);
        var stored = new StoredValue(value, load.Mark, load.Owner, expires, loaded.Lease);
        // Each id has its own frequency, or the variants of one hot key would displace all other values.
        if (IdOf is not null)
        {
            id = IdOf(value);
            hash = (uint)id.GetHashCode();
        }
        store.Put(id, hash, stored, loaded.Size);
    }

    private void Close(TId id, LoadLane<TValue> lane)
    {
        lane.IsClosed = true;
        lanes.TryRemove(KeyValuePair.Create(id, lane));
    }

    private sealed record StoredValue(
        TValue Value, FenceMark Mark, OwnerMark Owner, long Expires, CopyLease? Lease);
}
