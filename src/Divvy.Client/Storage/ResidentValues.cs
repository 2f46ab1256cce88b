using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Divvy.Client.Storage;

/// <summary>All stored values of a shard, by key. Its first keys are objects, which are read without a copy; further
/// keys are <see cref="PackedValues"/> where they can be. Not thread-safe.</summary>
internal sealed class ResidentValues(int plainKeys = 1024)
{
    private const int RecentKeys = 256;

    private readonly Dictionary<string, NamedValues> plain = [];
    private PackedValues? packed;

    /// <summary>Copies of packed keys, so that a hot one is not unpacked and checked at every read.</summary>
    private (string? Key, NamedValues Values)[]? recent;

    public IEnumerable<string> Keys => plain.Keys.Concat(packed?.Keys ?? []);

    public NamedValues Of(string key)
    {
        if (plain.TryGetValue(key, out var values) || packed is null)
            return values;
        ref var copy = ref CopyOf(key);
        if (copy.Key != key)
            copy = (key, packed.Find(key));
        return copy.Values;
    }

    /// <summary>Replaces or deletes a value, and returns the former one.</summary>
    public StoredValue? Set(StateKey key, StoredValue? value)
    {
        ref var values = ref CollectionsMarshal.GetValueRefOrNullRef(plain, key.Key);
        if (Unsafe.IsNullRef(ref values))
            return SetOther(key, value);
        var former = values.Set(key.Name, value);
        if (values.IsEmpty)
            plain.Remove(key.Key);
        return former;
    }

    /// <summary>The key is packed, or new.</summary>
    private StoredValue? SetOther(StateKey key, StoredValue? value)
    {
        var values = Of(key.Key);
        if (!values.IsEmpty)
            packed!.Remove(key.Key);
        if (packed is not null)
            CopyOf(key.Key) = default;
        var former = values.Set(key.Name, value);
        var isPacked = plain.Count >= plainKeys && values.Only is (var name, { } only)
            && (packed ??= new()).TryAdd(key.Key, name, only);
        if (!isPacked && !values.IsEmpty)
            plain[key.Key] = values;
        return former;
    }

    private ref (string? Key, NamedValues Values) CopyOf(string key) =>
        ref (recent ??= new (string?, NamedValues)[RecentKeys])[key.GetHashCode() & (RecentKeys - 1)];
}
