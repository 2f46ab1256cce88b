namespace Divvy.Client.Storage;

/// <summary>The stored values of one key, ordered by name. Most keys have one, which needs no further object: the
/// garbage collector's pauses grow with the number of objects that a shard loads. Mutable, not thread-safe.</summary>
internal struct NamedValues
{
    private static readonly Comparer<(string Name, StoredValue Value)> byName =
        Comparer<(string Name, StoredValue Value)>.Create((one, other) => string.CompareOrdinal(one.Name, other.Name));

    private (string Name, StoredValue? Value) only;
    private SortedSet<(string Name, StoredValue Value)>? several;

    public readonly bool IsEmpty => only.Value is null && several is null;

    public readonly int Count => several?.Count ?? (only.Value is null ? 0 : 1);

    /// <summary>Has no value unless there is exactly one.</summary>
    public readonly (string Name, StoredValue? Value) Only => only;

    public readonly IEnumerable<(string Name, StoredValue Value)> All =>
        several?.AsEnumerable() ?? (only.Value is { } value ? [(only.Name, value)] : []);

    public readonly StoredValue? Find(string name) =>
        several is null ? only.Name == name ? only.Value : null
        : several.TryGetValue((name, null!), out var found) ? found.Value
        : null;

    public readonly IEnumerable<(string Name, StoredValue Value)> Between(string first, string last) =>
        several?.GetViewBetween((first, null!), (last, null!)) ?? All.Where(
            one => string.CompareOrdinal(one.Name, first) >= 0 && string.CompareOrdinal(one.Name, last) <= 0);

    /// <summary>Replaces or deletes a value, and returns the former one.</summary>
    public StoredValue? Set(string name, StoredValue? value)
    {
        var former = Find(name);
        if (several is null && (only.Value is null || former is not null))
        {
            only = value is null ? default : (name, value);
            return former;
        }

        if (former is not null)
            several!.Remove((name, former));
        if (value is not null)
            (several ??= new(byName) { (only.Name, only.Value!) }).Add((name, value));
        if (several?.Count == 1)
            (only, several) = (several.Min, null);
        else if (several is not null)
            only = default;
        return former;
    }
}
