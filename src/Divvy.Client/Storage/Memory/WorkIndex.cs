using Divvy.Core.Keys;

namespace Divvy.Client.Storage;

/// <summary>The resident values of a shard that are unfinished work, in the order of their keys' hashes. Not
/// thread-safe.</summary>
internal sealed class WorkIndex
{
    private readonly SortedSet<(ulong Hash, StateKey Key)> values = [];

    public void Add(StateKey value) => values.Add((KeyHash.Of(value.Key), value));

    public void Remove(StateKey value) => values.Remove((KeyHash.Of(value.Key), value));

    public IEnumerable<StateKey> From((ulong Hash, StateKey Key) first) =>
        values.Count == 0 || first.CompareTo(values.Max) > 0
            ? []
            : values.GetViewBetween(first, values.Max).Select(one => one.Key);
}
