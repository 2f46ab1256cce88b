using Divvy.Access.Text;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;
using Divvy.Core.Keys;

namespace Divvy.Cli.Values;

/// <summary>Deletes what an import would leave behind of the stored collections that it replaces.</summary>
/// <remarks>It runs before the import writes, because only a stored root says which pages are its own. So an import
/// that was interrupted finds the rest when it runs again.</remarks>
internal sealed class CollectionReplacement(ImportWrites writes, ImportFile file)
{
    /// <exception cref="CommandException">The file would replace a collection with an incomplete one.</exception>
    public async Task PrepareAsync(CancellationToken cancel)
    {
        if (await CompareAsync(cancel) is [])
            return;
        await writes.PauseAsync(cancel);
        var leftovers =
            from one in await CompareAsync(cancel)
            from name in one.Leftovers
            select (one.Key, name);
        await writes.DeleteAsync(leftovers, cancel);
    }

    /// <summary>Returns the keys that have stored pages and get a collection from the file.</summary>
    private async Task<List<(string Key, List<string> Leftovers)>> CompareAsync(CancellationToken cancel)
    {
        Dictionary<string, KeyCollections> stored = [];
        if (file.CollectionKeys is null)
            await ReadStoredAsync(null, stored, cancel);
        foreach (var key in file.CollectionKeys ?? [])
            await ReadStoredAsync(key, stored, cancel);
        if (stored.Count == 0)
            return [];

        var imported = stored.Keys.ToDictionary(key => key, _ => new KeyCollections());
        await writes.ReadFileAsync(file, value => imported.GetValueOrDefault(value.Key)?.Add(value), cancel);
        List<(string, List<string>)> changed = [];
        foreach (var (key, collections) in imported.Where(one => stored[one.Key].IsChangedBy(one.Value)))
        {
            if (collections.FindIncomplete() is { } name)
            {
                var problem = $"the file lacks pages of the collection {name} of key '{key}'. Nothing was imported";
                throw new CommandException(ExitCode.Usage, SafeText.Visible(problem));
            }

            changed.Add((key, stored[key].FindLeftovers(collections)));
        }

        return changed;
    }

    /// <summary>Reads one key, or all for null, and adds those that have pages.</summary>
    private Task ReadStoredAsync(string? key, Dictionary<string, KeyCollections> found, CancellationToken cancel)
    {
        // Only the keys of one hash are incomplete at a time.
        Dictionary<string, KeyCollections> current = [];
        var currentHash = 0UL;
        return writes.ReadStoredAsync(key, Add, cancel);

        void Add(ValueView value)
        {
            var hash = KeyHash.Of(value.Key);
            if (hash != currentHash)
                current.Clear();
            currentHash = hash;
            var collections = current.GetValueOrDefault(value.Key) ?? new();
            current[value.Key] = collections;
            collections.Add(value);
            if (collections.HasPages)
                found[value.Key] = collections;
        }
    }
}
