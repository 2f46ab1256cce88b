using Divvy.StorageFormats;

namespace Divvy.Client.Storage;

/// <summary>The callbacks that wait for changes of a shard's values. Use it under the shard's lock.</summary>
internal sealed class ValueWatchers
{
    /// <summary>Stands for all values of a key that a method can read: states, collections, timers and the number
    /// of the last event.</summary>
    public const string AnyData = Bookkeeping.PagePrefix;

    private readonly Dictionary<StateKey, Action> watchers = [];

    public void Add(StateKey key, Action wake) => watchers[key] = watchers.GetValueOrDefault(key) + wake;

    public void Remove(StateKey key, Action wake)
    {
        if (watchers[key] - wake is { } others)
            watchers[key] = others;
        else
            watchers.Remove(key);
    }

    public void Wake(in Change change)
    {
        if (watchers.Count == 0)
            return;
        watchers.GetValueOrDefault(change.Key)?.Invoke();
        if (change.Kind.IsData() || change.Kind is ValueKind.Timer or ValueKind.Last)
            watchers.GetValueOrDefault(change.Key with { Name = AnyData })?.Invoke();
    }

    public void WakeAll()
    {
        foreach (var wake in watchers.Values)
            wake();
    }
}
