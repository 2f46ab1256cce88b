using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Divvy.Rpc;
using Divvy.StorageFormats;

namespace Divvy.Client.Storage;

/// <summary>All stored values of a shard, by key. Its first keys and its large ones are objects, which are read without
/// a copy. The others are read from the <see cref="Table"/>, or else are <see cref="PackedValues"/> where they can be.
/// Not thread-safe.</summary>
/// <remarks>The table gets a batch before the owner hears that it is stored. So the keys of the batch in flight are
/// objects too (<see cref="Hold"/>), and readers see all of it or nothing.</remarks>
internal sealed class ResidentValues(int plainKeys = ShardStoreOptions.DefaultPlainKeys)
{
    /// <summary>The expiry of a value that has expired before the clock was set back. Only memory has it.</summary>
    public const long LongAgoMs = 1;

    private const int RecentKeys = 256;

    /// <summary>A key with more values takes too long to read from the table.</summary>
    private const int MaxValuesInTable = 16;

    private readonly Dictionary<string, NamedValues> plain = [];
    private readonly HashSet<string> held = [];
    private PackedValues? packed;

    /// <summary>Copies of other keys, so that a hot one is not unpacked and checked at every read.</summary>
    private (string? Key, NamedValues Values)[]? recent;

    /// <summary>Has all values of the keys that are no objects. Null: this process has no such table.</summary>
    public ShardTable? Table { get; private set; }

    /// <summary>The receipts of idempotency keys, which do not count as values of their key.</summary>
    public ResidentReceipts Receipts { get; } = new();

    /// <summary>Called with a record and its expiry when another value of its key has turned it into an object.
    /// </summary>
    public Action<StateKey, long>? Unpacked { get; set; }

    public IEnumerable<string> Keys
    {
        get
        {
            var stored = Table?.Scan(hasName: IsOfItsKey).Select(one => one.Key.Key);
            var others = stored?.Distinct().Where(key => !plain.ContainsKey(key));
            return plain.Where(one => !one.Value.IsEmpty).Select(one => one.Key).Concat(others ?? packed?.Keys ?? []);
        }
    }

    /// <summary>The values that are objects.</summary>
    public IEnumerable<(StateKey Key, StoredValue Value)> Objects => Receipts.Objects.Concat(
        from key in plain
        from value in key.Value.All
        select (new StateKey(key.Key, value.Name), value.Value));

    /// <summary>Whether a record or a receipt is packed.</summary>
    public bool IsPacked(StateKey key) =>
        IsOfItsKey(key.Name) ? packed?.Contains(key.Key) == true : Receipts.IsPacked(key);

    /// <inheritdoc cref="PackedValues.Expired"/>
    public IEnumerable<(long AtMs, StateKey Key)> ExpiredRecords(long nowMs) =>
        (packed?.Expired(nowMs) ?? []).Concat(Receipts.Expired(nowMs));

    public StoredValue? Find(StateKey key) => IsOfItsKey(key.Name) ? Of(key.Key).Find(key.Name) : Receipts.Find(key);

    public NamedValues Of(string key)
    {
        if (plain.TryGetValue(key, out var values) || (packed is null && Table is null))
            return values;
        ref var copy = ref CopyOf(key);
        if (copy.Key != key)
            copy = (key, Table?.Read(key) ?? packed!.Find(key));
        return copy.Values;
    }

    /// <summary>Replaces or deletes a value, and returns the former one. With a table, call <see cref="Release"/>
    /// when that has the change too.</summary>
    public StoredValue? Set(StateKey key, StoredValue? value)
    {
        if (!IsOfItsKey(key.Name))
            return Receipts.Set(key, value);
        Hold(key);
        ref var values = ref CollectionsMarshal.GetValueRefOrNullRef(plain, key.Key);
        if (Unsafe.IsNullRef(ref values))
            return SetOther(key, value);
        var former = values.Set(key.Name, value);

        // The record of a running request can be too large to pack, but it shrinks when the request ends.
        var mayPack = key.Name == ValueNames.Record && value is not null && plain.Count > plainKeys;
        if (Table is null && (values.IsEmpty || (mayPack && TryPack(key.Key, values))))
            plain.Remove(key.Key);
        return former;
    }

    /// <summary>Stops reading the key of a value from the table, which is about to change it.</summary>
    public void Hold(StateKey value)
    {
        if (!IsOfItsKey(value.Name))
        {
            Receipts.Hold(value);
            return;
        }

        var key = value.Key;
        if (Table is null || !held.Add(key) || plain.ContainsKey(key))
            return;
        plain[key] = Of(key);
        CopyOf(key) = default;
    }

    /// <summary>Adds a key while the shard is loaded from the table.</summary>
    public void Load(string key, NamedValues values)
    {
        if (!values.IsEmpty && (plain.Count < plainKeys || !IsSmall(values)))
            plain[key] = values;
    }

    /// <summary>The table has all changes of the held keys. Those that need not be objects are left to it.</summary>
    public void Release()
    {
        Receipts.Release();
        foreach (var key in held)
        {
            var values = plain[key];
            if (!values.IsEmpty && (plain.Count <= plainKeys || !IsSmall(values)))
                continue;
            plain.Remove(key);
            if (!values.IsEmpty)
                CopyOf(key) = (key, values);
        }

        held.Clear();
    }

    /// <summary>Begins to read from a table that has exactly these values.</summary>
    public void Attach(ShardTable table)
    {
        Table = table;
        Receipts.Attach(table);
        packed = null;
        recent = null;
        held.UnionWith(plain.Keys);
        Release();
        held.TrimExcess();
        plain.TrimExcess();
    }

    /// <summary>Copies what only the table has, because the table no longer follows the writes.</summary>
    public void Detach()
    {
        var table = Table!;
        var known = plain.Keys.ToHashSet();
        foreach (var key in held.Where(key => plain[key].IsEmpty))
            plain.Remove(key);
        held.Clear();
        Table = null;
        recent = null;
        foreach (var (key, value) in table.Scan(hasName: IsOfItsKey).Where(one => !known.Contains(one.Key.Key)))
            Set(key, value);
        Receipts.Detach();
    }

    private static bool IsOfItsKey(string name) => !Bookkeeping.IsKeyReceipt(name);

    /// <summary>A large value shares its array with the table anyway.</summary>
    private static bool IsSmall(NamedValues values) => values.Only.Value is { } only
        ? IsSmall(only)
        : values.Count <= MaxValuesInTable && values.All.All(one => IsSmall(one.Value));

    private static bool IsSmall(StoredValue value) =>
        value.Memory.Length < ValueContent.MinSharedBytes && value.ExpiresMs != LongAgoMs;

    /// <summary>The key is packed, or new.</summary>
    private StoredValue? SetOther(StateKey key, StoredValue? value)
    {
        var values = Of(key.Key);
        if (!values.IsEmpty)
            packed!.Remove(key.Key);
        if (packed is not null)
            CopyOf(key.Key) = default;
        var former = values.Set(key.Name, value);
        if (values.IsEmpty || (plain.Count >= plainKeys && TryPack(key.Key, values)))
            return former;
        plain[key.Key] = values;
        if (key.Name != ValueNames.Record && values.Find(ValueNames.Record) is { } record)
            Unpacked?.Invoke(key with { Name = ValueNames.Record }, record.ExpiresMs);
        return former;
    }

    private bool TryPack(string key, NamedValues values) =>
        values.Only is (var name, { } only) && (packed ??= new()).TryAdd(key, name, only);

    private ref (string? Key, NamedValues Values) CopyOf(string key) =>
        ref (recent ??= new (string?, NamedValues)[RecentKeys])[key.GetHashCode() & (RecentKeys - 1)];
}
