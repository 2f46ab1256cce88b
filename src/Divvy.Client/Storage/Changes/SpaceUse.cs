using Divvy.StorageFormats;

namespace Divvy.Client.Storage;

/// <summary>Adds up how the changes of one transaction affect the size of a shard. Mutable.</summary>
internal struct SpaceUse
{
    /// <summary>The most that one transaction can take from a reserve.</summary>
    public const int MaxReserveBytes = 16 * 1024;

    /// <summary>The reserve above a limit is this fraction of the limit.</summary>
    private const int ReserveDivisor = 8;

    private long applicationGrowth;
    private long receiptGrowth;
    private bool sets;
    private bool setsApplicationValue;
    private bool creates;
    private bool deletes;
    private bool deletesApplicationValue;
    private bool continuesCleanup;
    private bool addsBundle;

    /// <summary>The size of the changes, which counts towards the size of a batch.</summary>
    public long Bytes { get; private set; }

    /// <summary>By how much the shard grows. It is negative if the shard shrinks.</summary>
    public long Growth { get; private set; }

    /// <summary>The same without the receipts of idempotency keys, which have a limit of their own.</summary>
    public readonly long LimitedGrowth => Growth - receiptGrowth;

    public readonly SpaceDemand Demand
    {
        get
        {
            if (!sets)
                return SpaceDemand.DeletesOnly;
            if (Growth < 0 || (Growth == 0 && !setsApplicationValue))
                return SpaceDemand.FreesSpace;
            // A timer that ends by sending a message also deletes a value, but must not use up the reserve.
            var cleansUp = deletesApplicationValue || (deletes && !creates) || (continuesCleanup && !addsBundle);
            var fitsReserve = applicationGrowth <= 0 && Growth <= MaxReserveBytes;
            return cleansUp && fitsReserve ? SpaceDemand.UsesReserve : SpaceDemand.NeedsRoom;
        }
    }

    /// <summary>What a value counts towards the limits; 0 if there is none.</summary>
    public static int RoomOf(StateKey key, StoredValue? value) => value is null ? 0 : RoomOf(key, value.Memory.Length);

    /// <summary>The same for a value of some length. A short record or receipt of an idempotency key counts no
    /// overhead, because it is kept packed, and not as objects.</summary>
    public static int RoomOf(StateKey key, int bytes)
    {
        var isPacked = bytes <= byte.MaxValue && (key.Name == ValueNames.Record || Bookkeeping.IsKeyReceipt(key.Name));
        return StoredValue.SizeOf(key, null) + bytes - (isPacked ? StoredValue.Overhead : 0);
    }

    public static long ReserveOf(long limit) => limit / ReserveDivisor;

    /// <summary>Counts one change of a value, which is null if it does not exist.</summary>
    public void Add(in Change change, StoredValue? before)
    {
        var (key, after) = change;
        var isApplicationValue = change.Kind.IsData();
        var growth = RoomOf(key, after) - RoomOf(key, before);
        Bytes += StoredValue.SizeOf(key, after);
        Growth += growth;
        if (isApplicationValue)
            applicationGrowth += growth;
        if (!isApplicationValue && Bookkeeping.IsOfKeys(key.Name))
            receiptGrowth += growth;
        if (!isApplicationValue)
            NoteCleanup(change, before);
        if (after is not null)
        {
            sets = true;
            setsApplicationValue |= isApplicationValue;
            creates |= before is null;
        }
        else if (before is not null)
        {
            deletes = true;
            deletesApplicationValue |= isApplicationValue;
        }
    }

    /// <summary>Whether the transaction must be rejected where <paramref name="usedBytes"/> are already taken.
    /// </summary>
    public readonly bool Exceeds(long limit, long usedBytes)
    {
        var reserve = Demand == SpaceDemand.UsesReserve ? ReserveOf(limit) : 0;
        return LimitedGrowth > 0 && usedBytes + LimitedGrowth - reserve > limit;
    }

    /// <summary>A step of a deletion, or a move of bundled messages towards their delivery, frees space only later.
    /// </summary>
    private void NoteCleanup(in Change change, StoredValue? before)
    {
        var isBundle = change.Kind == ValueKind.Bundle;
        var isQueueOfBundles = isBundle && ValueNames.Parse(change.Key.Name)?.Tail is "";
        continuesCleanup |= change.Kind == ValueKind.Erase || isQueueOfBundles;
        addsBundle |= isBundle && before is null && change.Value is not null;
    }
}
