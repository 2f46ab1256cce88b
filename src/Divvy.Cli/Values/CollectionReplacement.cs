using Divvy.Access.Text;
using Divvy.Cli.Admin;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;
using Divvy.Core.Keys;

namespace Divvy.Cli.Values;

/// <summary>Deletes what an import would leave behind of the stored collections that it replaces.</summary>
/// <remarks>It runs before the import writes, because only a stored root says which pages are its own. So an import
/// that was interrupted finds the rest when it runs again. Writes are paused meanwhile, because a turn or a sweep would
/// mix the pages of two versions of a collection.</remarks>
internal sealed class CollectionReplacement(AdminCall call, TransferRun run, ImportFile file) : IAsyncDisposable
{
    private const int MaxDeletionsInFlight = 16;

    private readonly ValueClient client = new(call);
    private ExportPause? pause;

    /// <exception cref="CommandException">The file would replace a collection with an incomplete one.</exception>
    public async Task PrepareAsync(CancellationToken cancel)
    {
        if (await CompareAsync(cancel) is [])
            return;
        pause = await ExportPause.BeginAsync(call, TimeProvider.System, cancel);
        var leftovers =
            from one in await CompareAsync(cancel)
            from name in one.Leftovers
            select (one.Key, Name: name);
        foreach (var some in leftovers.Chunk(MaxDeletionsInFlight))
            await RetryAsync(() => Task.WhenAll(some.Select(one => DeleteAsync(one.Key, one.Name, cancel))), cancel);
    }

    /// <summary>Runs a step of the import, and keeps up the pause if there is one.</summary>
    public Task<T> RetryAsync<T>(Func<Task<T>> step, CancellationToken cancel) => run.RetryAsync(
        async () =>
        {
            await KeepPauseAsync(cancel);
            return await step();
        },
        cancel);

    public ValueTask DisposeAsync() => pause?.DisposeAsync() ?? default;

    private Task KeepPauseAsync(CancellationToken cancel) => pause?.RenewIfDueAsync(cancel) ?? Task.CompletedTask;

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
        for (var reader = file.Rewind(); reader.Read() is { } value; await KeepPauseAsync(cancel))
            imported.GetValueOrDefault(value.Key)?.Add(value);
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
    private async Task ReadStoredAsync(string? key, Dictionary<string, KeyCollections> found, CancellationToken cancel)
    {
        // Values arrive in the order of their hashes, so only the keys of one hash are incomplete at a time.
        Dictionary<string, KeyCollections> current = [];
        var currentHash = 0UL;
        string? from = null;
        do
        {
            var page = await RetryAsync(
                () => key is null
                    ? client.ExportAsync(from, cancel)
                    : client.ListAsync(key, from, ValueBatch.MaxValues, cancel),
                cancel);
            foreach (var value in page.Values)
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

            from = page.Next;
        }
        while (from is not null);
    }

    private async Task<ValuesChanged> DeleteAsync(string key, string name, CancellationToken cancel)
    {
        try
        {
            return await client.DeleteAsync(key, name, cancel);
        }
        catch (CommandException failure) when (failure.Code == ExitCode.NotFound)
        {
            // An earlier attempt has deleted it.
            return new(0);
        }
    }
}
