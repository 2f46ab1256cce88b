namespace Divvy.Client.Storage;

/// <summary>The callbacks that wait for changes of a shard's values. Use it under the shard's lock.</summary>
internal sealed class ValueWatchers
{
    private readonly Dictionary<StateKey, Action> watchers = [];

    public void Add(StateKey key, Action wake) => watchers[key] = watchers.GetValueOrDefault(key) + wake;

    public void Remove(StateKey key, Action wake)
    {
        if (watchers[key] - wake is { } others)
            watchers[key] = others;
        else
            watchers.Remove(key);
    }

    public void Wake(StateKey key) => watchers.GetValueOrDefault(key)?.Invoke();

    public void WakeAll()
    {
        foreach (var wake in watchers.Values)
            wake();
    }
}
