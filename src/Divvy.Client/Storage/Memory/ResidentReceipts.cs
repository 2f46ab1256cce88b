using Divvy.StorageFormats;

namespace Divvy.Client.Storage;

/// <summary>The receipts of idempotency keys in a resident shard. One entity can have a million, so they are kept apart
/// from its other values: in the table, or else packed. Not thread-safe.</summary>
/// <remarks>Its methods correspond to those of <see cref="ResidentValues"/>.</remarks>
internal sealed class ResidentReceipts
{
    /// <summary>One <see cref="PackedValues"/> has a size limit, which a single busy entity would reach.</summary>
    private const int Parts = 32;

    /// <summary>Enough for those that a shard deletes in a second.</summary>
    private const int MaxCopies = 256;

    /// <summary>Those that are held or cannot be packed. A null value hides what the table has.</summary>
    private readonly Dictionary<StateKey, StoredValue?> objects = [];

    private readonly HashSet<StateKey> held = [];
    private PackedValues?[]? packed;
    private ShardTable? table;

    /// <summary>What was last read from the table, because a call looks for its receipt several times.</summary>
    private (StateKey Key, StoredValue? Value)[]? recent;

    public IEnumerable<(StateKey Key, StoredValue Value)> Objects =>
        objects.Where(one => one.Value is not null).Select(one => (one.Key, one.Value!));

    /// <summary>The receipts in memory.</summary>
    public IEnumerable<StateKey> Keys => objects.Keys.Concat(Packed.SelectMany(part => part.Keys).Select(KeyOf));

    private IEnumerable<PackedValues> Packed => packed?.OfType<PackedValues>() ?? [];

    public bool IsPacked(StateKey key) => table is null && !objects.ContainsKey(key);

    /// <inheritdoc cref="PackedValues.Expired"/>
    public IEnumerable<(long AtMs, StateKey Key)> Expired(long nowMs) =>
        Packed.SelectMany(part => part.Expired(nowMs)).Select(one => (one.AtMs, KeyOf(one.Key.Key)));

    public StoredValue? Find(StateKey key)
    {
        if (objects.TryGetValue(key, out var value))
            return value;
        if (table is null)
            return packed?[PartOf(key)]?.Find(TextOf(key)).Only.Value;
        ref var copy = ref CopyOf(key);
        if (copy.Key != key)
            copy = (key, table.Read(key));
        return copy.Value;
    }

    /// <summary>Replaces or deletes a receipt, and returns the former one.</summary>
    public StoredValue? Set(StateKey key, StoredValue? value)
    {
        var former = Find(key);
        if (table is not null)
        {
            held.Add(key);
            objects[key] = value;
            CopyOf(key) = default;
            return former;
        }

        packed ??= new PackedValues?[Parts];
        var part = packed[PartOf(key)] ??= new();
        var text = TextOf(key);
        objects.Remove(key);
        part.Remove(text);
        if (value is not null && !part.TryAdd(text, ValueNames.Record, value))
            objects[key] = value;
        return former;
    }

    public void Hold(StateKey key)
    {
        if (table is null || !held.Add(key))
            return;
        objects[key] = Find(key);
        CopyOf(key) = default;
    }

    public void Release()
    {
        foreach (var key in held)
        {
            if (objects[key]?.ExpiresMs != ResidentValues.LongAgoMs)
                objects.Remove(key);
        }

        held.Clear();
    }

    public void Attach(ShardTable source)
    {
        // Only memory knows that these have expired.
        foreach (var (_, key) in Expired(ResidentValues.LongAgoMs).ToList())
            objects[key] = Find(key);
        table = source;
        packed = null;
        recent = null;
        held.UnionWith(objects.Keys);
        Release();
        held.TrimExcess();
        objects.TrimExcess();
    }

    public void Detach()
    {
        var stored = table!.Scan(hasName: Bookkeeping.IsKeyReceipt);
        var known = objects.ToList();
        table = null;
        recent = null;
        held.Clear();
        objects.Clear();
        foreach (var (key, value) in stored)
            Set(key, value);
        foreach (var (key, value) in known)
            Set(key, value);
    }

    /// <summary>The name ends with a digest.</summary>
    private static int PartOf(StateKey key) => (key.Name[^1] + (7 * key.Name[^2])) % Parts;

    private static string TextOf(StateKey key) =>
        string.Concat(key.Name.AsSpan(Bookkeeping.KeyReceiptPrefix.Length), "/", key.Key);

    private static StateKey KeyOf(string text)
    {
        var slash = text.IndexOf('/', StringComparison.Ordinal);
        return new(text[(slash + 1)..], string.Concat(Bookkeeping.KeyReceiptPrefix, text.AsSpan(0, slash)));
    }

    private ref (StateKey Key, StoredValue? Value) CopyOf(StateKey key)
    {
        recent ??= new (StateKey, StoredValue?)[MaxCopies];
        return ref recent[(key.Name[^1] + (61 * key.Name[^2]) + (7 * key.Name[^3])) % MaxCopies];
    }
}
