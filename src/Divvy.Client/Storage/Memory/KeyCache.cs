using Divvy.StorageFormats;

namespace Divvy.Client.Storage;

/// <summary>Which keys of a shard are in memory, and which to evict next, by the CLOCK algorithm. A key without values
/// is kept too, so that absence is cached. Reads no clock, sends nothing, not thread-safe.</summary>
internal sealed class KeyCache(CacheBudget budget)
{
    /// <summary>The size of all values of one key, which are loaded together.</summary>
    public const int MaxKeyBytes = 16 << 20;

    /// <summary>One sweep looks at this fraction of the keys, so that all shards age at the same rate.</summary>
    public const int SweepsPerRound = 256;

    /// <summary>About what a key needs in memory besides its text and its values.</summary>
    private const int Overhead = 160;

    private readonly Dictionary<StateKey, CachedKey> keys = [];
    private readonly Queue<CachedKey> loaded = [];
    private long bytes;

    public int LoadingCount => keys.Count - loaded.Count;

    /// <summary>What is loaded to read a value: the value alone if it is a page or the receipt of an idempotency key,
    /// and otherwise its key without a name, which stands for all other values of that key.</summary>
    public static StateKey PartOf(StateKey value) => Bookkeeping.IsLoadedAlone(value.Name) ? value : new(value.Key);

    public CachedKey? Find(StateKey value) => keys.GetValueOrDefault(PartOf(value));

    /// <summary>Adds a page that the engine does not have, unless it is here.</summary>
    public void AddNewPage(StateKey page)
    {
        if (!keys.ContainsKey(page))
            EndLoad(BeginLoad(page), failure: null);
    }

    public CachedKey BeginLoad(StateKey part) =>
        keys[part] = new CachedKey(part) { Loading = new(TaskCreationOptions.RunContinuationsAsynchronously) };

    /// <summary>After a failure, the next use loads the key again.</summary>
    public void EndLoad(CachedKey key, Exception? failure)
    {
        if (failure is null)
        {
            loaded.Enqueue(key);
            Count(SizeOf(key));
        }
        else
        {
            keys.Remove(key.Part);
        }

        key.Loading!.SetResult(failure);
        key.Loading = null;
    }

    public void Resize(StateKey value, long change)
    {
        Find(value)!.Bytes += change;
        Count(change);
    }

    /// <summary>Evicts some of the keys that were not used lately.</summary>
    /// <param name="removeValues">Removes a key's values from memory.</param>
    public void Sweep(Action<StateKey> removeValues)
    {
        var count = (loaded.Count + SweepsPerRound - 1) / SweepsPerRound;
        for (var seen = 0; seen < count; seen++)
        {
            var key = loaded.Dequeue();
            if (key.IsReferenced || !key.IsIdle)
            {
                key.IsReferenced = false;
                loaded.Enqueue(key);
                continue;
            }

            removeValues(key.Part);
            keys.Remove(key.Part);
            Count(-SizeOf(key));
        }
    }

    /// <summary>The keys in memory, those that would be evicted last first.</summary>
    public IEnumerable<string> Warmest()
    {
        var all = loaded.Where(key => key.Part.Name is "").ToArray();
        Array.Reverse(all);
        return all.Where(key => key.IsReferenced).Concat(all.Where(key => !key.IsReferenced)).Select(key => key.Key);
    }

    /// <summary>Returns its share of the budget. Nothing may be loaded or stored afterwards.</summary>
    public void Release()
    {
        loaded.Clear();
        Count(-bytes);
    }

    private static int SizeOf(CachedKey key) => Overhead + (sizeof(char) * (key.Key.Length + key.Part.Name.Length));

    private void Count(long change)
    {
        bytes += change;
        budget.Add(change);
    }
}
