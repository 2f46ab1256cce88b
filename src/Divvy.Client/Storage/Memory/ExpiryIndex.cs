using Divvy.StorageFormats;

namespace Divvy.Client.Storage;

/// <summary>Finds the stored values in an owner's memory by their expiry. Beside a table, it uses the table's index,
/// which can already show the batch in flight. Not thread-safe.</summary>
internal sealed class ExpiryIndex
{
    private readonly ResidentValues resident;
    private readonly bool isCached;

    /// <summary>The expiries that neither a table nor the packed values have.</summary>
    private readonly SortedSet<(long AtMs, StateKey Key)> own = [];

    /// <param name="resident">The resident values.</param>
    /// <param name="isCached">The values are loaded on demand instead, so all are objects.</param>
    public ExpiryIndex(ResidentValues resident, bool isCached = false)
    {
        this.resident = resident;
        this.isCached = isCached;
        resident.Unpacked = (key, expiresMs) => Move(key, 0, expiresMs);
    }

    /// <summary>Notes that the expiry of a value has changed. 0 stands for none.</summary>
    public void Move(StateKey key, long formerMs, long newMs)
    {
        // A record or a receipt can have been packed or unpacked without a change of its expiry.
        var mayBePacked = key.Name == ValueNames.Record || (!isCached && Bookkeeping.IsKeyReceipt(key.Name));
        if (formerMs == newMs && !mayBePacked)
            return;
        if (IsOwn(formerMs))
            own.Remove((formerMs, key));
        if (IsOwn(newMs) && !(mayBePacked && resident.IsPacked(key)))
            own.Add((newMs, key));
    }

    /// <summary>Call it when a table was attached or detached.</summary>
    public void Rebuild()
    {
        own.Clear();
        foreach (var (key, value) in resident.Objects)
            Move(key, 0, EntryCodec.ExpiryOf(value));
    }

    /// <summary>The values that have expired by a time.</summary>
    public IEnumerable<(long AtMs, StateKey Key)> Expired(long nowMs, int pageSize = ShardTable.PageSize) =>
        own.TakeWhile(one => one.AtMs <= nowMs)
            .Concat(resident.Table?.Expiring(0, nowMs, pageSize) ?? resident.ExpiredRecords(nowMs));

    /// <summary>The values that are due in a period, in order, if there is no table.</summary>
    public IEnumerable<(long AtMs, StateKey Key)> Between((long AtMs, StateKey Key) after, long untilMs) =>
        own.GetViewBetween(after, (untilMs + 1, "")).Where(one => one != after && one.AtMs <= untilMs);

    private bool IsOwn(long expiresMs) =>
        resident.Table is null ? expiresMs != 0 : expiresMs == ResidentValues.LongAgoMs;
}
