using System.Collections.Concurrent;
using Divvy.Core.Keys;

namespace Divvy.Client.Storage;

/// <summary>Lists the keys of one shard that have a value with a given name, page by page, in the order of their
/// hashes. It reads no value unless the engine has no other way. Thread-safe.</summary>
internal sealed class KeyListing(OpenShard shard)
{
    public const int MaxPageSize = 1000;

    /// <summary>How many keys it looks at while it holds the shard's lock.</summary>
    private const int KeysAtOnce = 1024;

    /// <summary>The resident keys for each name, as they were when a listing last entered the shard.</summary>
    private readonly ConcurrentDictionary<string, WeakReference<(ulong Hash, string Key)[]>> sorted = [];

    /// <exception cref="ShardStoreException">The store has failed, or the shard has left.</exception>
    public async Task<KeyPage> ReadAsync(string name, string from, int limit, CancellationToken cancellationToken)
    {
        var range = shard.Shard.Range;
        var first = Math.Max(ShardScans.HashOf(from), range.Start);
        var count = limit is > 0 and < MaxPageSize ? limit : MaxPageSize;
        List<string> keys;
        if (shard.Loader is null)
        {
            keys = ReadResident(name, first, count);
        }
        else if (shard.Engine is ISelectiveEngine engine)
        {
            var page = await shard.Reader
                .ReadAsync((_, claim, token) => engine.ListAsync(claim, name, first, count, token)).AsTask()
                .WaitAsync(cancellationToken).ConfigureAwait(false);
            keys = [.. page.Entries.Select(entry => entry.Key.Key)];
        }
        else
        {
            var page = await shard.ScanAsync(from, cancellationToken).ConfigureAwait(false);
            var named = page.Entries.Where(entry => entry.Key.Name == name);
            keys = TakeWithTies(named.Select(entry => (KeyHash.Of(entry.Key.Key), entry.Key.Key)), count);
            if (keys.Count == named.Count())
                return new(keys, page.Next is "" ? CursorAfter(range.Last) : page.Next);
        }

        return new(keys, CursorAfter(keys.Count < count ? range.Last : KeyHash.Of(keys[^1])));
    }

    private static string CursorAfter(ulong hash) => hash == ulong.MaxValue ? "" : $"{hash + 1:x16}";

    /// <summary>A cursor is a hash, so a page ends only between two hashes.</summary>
    private static List<string> TakeWithTies(IEnumerable<(ulong Hash, string Key)> all, int count)
    {
        List<string> keys = [];
        var last = 0UL;
        foreach (var (hash, key) in all.TakeWhile(one => keys.Count < count || one.Hash == last))
        {
            keys.Add(key);
            last = hash;
        }

        return keys;
    }

    private List<string> ReadResident(string name, ulong first, int count)
    {
        (ulong Hash, string Key)[]? all = null;
        if (first == shard.Shard.Range.Start || sorted.GetValueOrDefault(name)?.TryGetTarget(out all) != true)
        {
            all = Sort(name);
            if (all.Length > count)
                sorted[name] = new(all);
            else
                sorted.TryRemove(name, out _);
        }

        return TakeWithTies(all!.SkipWhile(one => one.Hash < first), count);
    }

    private (ulong Hash, string Key)[] Sort(string name)
    {
        string[] keys;
        using (var view = shard.View())
            keys = view.CopyKeys();
        List<string> found = [];
        foreach (var some in keys.Chunk(KeysAtOnce))
        {
            using var view = shard.View();
            foreach (var key in some)
            {
                if (view.Stored(new(key, name)) is not null)
                    found.Add(key);
            }
        }

        return [.. found.Select(key => (Hash: KeyHash.Of(key), key)).OrderBy(one => one.Hash)];
    }
}
