using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>Decides whether a shard has room for another idempotency key. Thread-safe.</summary>
/// <remarks>The records of requests are spread evenly, and stay within the shard's share of the limit. Receipts follow
/// their entities, so they can use whatever the namespace has free. Half of its share is always left to a shard, so one
/// busy entity cannot stop the keys of all others.</remarks>
internal sealed class ShardKeySpace
{
    private readonly EntityContext context;
    private readonly OpenShard shard;
    private readonly RecordBudget records;

    /// <summary>The records and the receipts.</summary>
    private readonly RecordBudget all;

    private readonly LogThrottle noRoomLog = new();
    private int isCounted;

    public ShardKeySpace(EntityContext context, OpenShard shard)
    {
        this.context = context;
        this.shard = shard;
        var limit = context.MaxRecordBytes;
        var share = HasLimit ? (long)((shard.Shard.Range.Width * (ulong)limit) >> 64) : limit;
        records = new(share);
        all = new(share);
    }

    public bool IsOpen => shard.IsOpen;

    public long Bytes => all.BytesAt(context.NowMs);

    /// <summary>Whether its room depends on the other shards, or soon will.</summary>
    public bool IsBusy => Bytes >= all.Limit / 2 || all.Forecast(context.NowMs) is not null;

    private bool HasLimit => context.MaxRecordBytes < long.MaxValue;

    private KeySpace Namespace => context.KeySpace;

    /// <inheritdoc cref="RecordBudget.Forecast(long)"/>
    public TimeSpan? Forecast()
    {
        var nowMs = context.NowMs;
        var ofRecords = records.Forecast(nowMs);
        if (!HasLimit || !IsBusy)
            return ofRecords;
        // The other shards are assumed to grow as this one does.
        var part = (double)Bytes / Math.Max(1, Math.Max(Bytes, Namespace.Bytes));
        var ofAll = all.Forecast(nowMs, Math.Max(all.Limit / 2, (long)(part * Namespace.Limit)));
        return ofRecords is null || ofAll < ofRecords ? ofAll : ofRecords;
    }

    /// <summary>The failure of a request with a new key; null: there is room for its record.</summary>
    public EntityReply? RejectRecord() => records.HasRoom(context.NowMs)
        ? RejectReceipt()
        : NoRoom($"The records of shard {shard.Shard.Shard} have reached {records.Limit} bytes, its share of");

    /// <summary>The failure of a call with a new key; null: there is room for its receipt.</summary>
    public EntityReply? RejectReceipt()
    {
        if (!HasLimit || Namespace.Bytes < Namespace.Limit || Bytes < all.Limit / 2)
            return null;
        return NoRoom($"The idempotency keys of the namespace have reached {Namespace.Limit} bytes, which is");
    }

    /// <summary>Counts a value of a request that was stored, or with a negative size one that is gone.</summary>
    public void CountRecord(long expiresMs, int bytes, TimeSpan retention)
    {
        records.Add(expiresMs, bytes);
        records.NoteGrowth(context.NowMs, bytes, retention);
        Count(expiresMs, bytes, retention);
    }

    /// <summary>Does the same for a compact receipt.</summary>
    public void CountReceipt(long expiresMs, int bytes) =>
        Count(expiresMs, bytes, context.Options.IdempotencyRetention);

    /// <summary>Call it before a key is stored. The first call begins to count those of earlier owners.</summary>
    public void Prepare()
    {
        if (!HasLimit || Volatile.Read(ref isCounted) == 1 || Interlocked.Exchange(ref isCounted, 1) == 1)
            return;
        Namespace.Add(this);
        _ = CountStoredAsync();
    }

    private void Count(long expiresMs, int bytes, TimeSpan retention)
    {
        if (!HasLimit)
            return;
        all.Add(expiresMs, bytes);
        all.NoteGrowth(context.NowMs, bytes, retention);
        Namespace.NoteGrowth(bytes);
    }

    private EntityReply NoRoom(string cause)
    {
        var error = $"{cause} Divvy:Entities:MaxIdempotencyBytes. Retry later, raise that limit, or lower"
            + " IdempotencyRetention.";
        if (noRoomLog.IsDue(context.NowMs))
            RequestTelemetry.LogNoRoom(context.Log, error);
        return EntityReply.Failed(Outcome.Overloaded, error);
    }

    private async Task CountStoredAsync()
    {
        List<(long ExpiresMs, int Bytes, bool IsRecord)> sizes = [];
        try
        {
            var cursor = "";
            do
            {
                var page = await shard.ScanAsync(cursor, default).ConfigureAwait(false);
                sizes.AddRange(
                    from entry in page.Entries
                    let isRecord = RecordBudget.Counts(entry.Key)
                    where isRecord || Bookkeeping.IsOfKeys(entry.Key.Name)
                    select (entry.ExpiresMs, SpaceUse.RoomOf(entry.Key, entry.Value?.Length ?? 0), isRecord));
                cursor = page.Next;
            }
            while (cursor.Length > 0);
        }
        catch (ShardStoreException)
        {
            // The next key tries again.
            Volatile.Write(ref isCounted, 0);
            return;
        }

        foreach (var (expiresMs, bytes, isRecord) in sizes)
        {
            all.Add(expiresMs, bytes);
            if (isRecord)
                records.Add(expiresMs, bytes);
        }
    }
}
