using System.Collections;

namespace Divvy.Client.Storage;

/// <summary>The last change of each of some values, in the order in which they were first changed. Turns, transactions
/// and batches all hold their changes in this form. Not thread-safe.</summary>
internal sealed class ChangeSet : IReadOnlyList<Change>
{
    /// <summary>Most sets have a state and a receipt.</summary>
    private const int FirstCapacity = 2;

    /// <summary>A larger set has an index.</summary>
    private const int MaxSearched = 16;

    private Change[] changes = [];
    private Dictionary<StateKey, int>? indexes;

    public ChangeSet()
    {
    }

    public ChangeSet(int capacity) => changes = new Change[capacity];

    public int Count { get; private set; }

    public IEnumerable<StateKey> Keys => this.Select(change => change.Key);

    public Change this[int index] => changes.AsSpan(0, Count)[index];

    /// <summary>Adds a change, or replaces the earlier one of its value.</summary>
    public void Add(in Change change)
    {
        if (IndexOf(change.Key) is >= 0 and var index)
        {
            changes[index] = change;
            return;
        }

        if (Count == changes.Length)
            Array.Resize(ref changes, Math.Max(FirstCapacity, 2 * Count));
        if (Count == MaxSearched)
            indexes = Enumerable.Range(0, Count).ToDictionary(known => changes[known].Key);
        indexes?.Add(change.Key, Count);
        changes[Count++] = change;
    }

    public bool ContainsKey(StateKey key) => IndexOf(key) >= 0;

    /// <summary>False: the value is not changed. Otherwise null means that it is deleted.</summary>
    public bool TryGetValue(StateKey key, out StoredValue? value)
    {
        var index = IndexOf(key);
        value = index < 0 ? null : changes[index].Value;
        return index >= 0;
    }

    public void Clear()
    {
        changes = [];
        indexes = null;
        Count = 0;
    }

    public Span<Change>.Enumerator GetEnumerator() => changes.AsSpan(0, Count).GetEnumerator();

    IEnumerator<Change> IEnumerable<Change>.GetEnumerator() => changes.Take(Count).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => changes.Take(Count).GetEnumerator();

    private int IndexOf(StateKey key)
    {
        if (indexes is not null)
            return indexes.GetValueOrDefault(key, -1);
        for (var index = 0; index < Count; index++)
        {
            if (changes[index].Key.Key == key.Key && changes[index].Key.Name == key.Name)
                return index;
        }

        return -1;
    }
}
