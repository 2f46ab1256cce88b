using Divvy.Commands.Output;
using Divvy.Coordination.Admin;
using Divvy.StorageFormats;

namespace Divvy.Cli.Values;

/// <summary>Deletes what an import would leave behind of the entities that it replaces (D10 in
/// docs/design/database.md). It runs before the import writes.</summary>
internal sealed class EntityReplacement(ImportWrites writes, ImportFile file, ImportScope scope)
{
    private ImportComparison? comparison;

    /// <summary>How many stored values it has deleted.</summary>
    public int Deleted { get; private set; }

    /// <inheritdoc cref="ImportComparison.HasReadOnItsOwn"/>
    public bool HasReadOnItsOwn => comparison?.HasReadOnItsOwn == true;

    private bool ReplacesAll => scope is ImportScope.Replace;

    /// <summary>Finds out what the import replaces, and pauses the writes if it replaces anything.</summary>
    /// <exception cref="CommandException">The values would not fit together afterwards.</exception>
    public async Task CheckAsync(CancellationToken cancel)
    {
        // Only a complete export is known to have all values of its entities.
        var replacesEntities = scope is ImportScope.KeepOthers || (file.IsConfirmed && file.MayHaveEntities);
        if (!ReplacesAll && !(replacesEntities && (await CompareAsync(cancel)).Overlaps))
            return;
        await writes.PauseAsync(cancel);
        comparison = await CompareAsync(cancel);
        var back = comparison.CountTakenBack();
        var others = comparison.CountOthers();
        if (scope is ImportScope.Unstated && back > 0 && others > 0)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"the file takes {back:N0} of the stored entities back, and lacks {others:N0} other entities or"
                    + " records of requests. Calls and messages between them would be lost or repeated. Add --replace"
                    + " to delete all that the file lacks, or --keep-others if it is separate data. Nothing was"
                    + " imported");
        }
    }

    public async Task DeleteLeftoversAsync(CancellationToken cancel)
    {
        if (comparison is null)
            return;
        List<(string Key, string Name)> leftovers = [];
        List<ValueView> counters = [];
        await writes.ReadStoredAsync(null, Add, cancel);
        // Only a stored root says which pages are its own, so it stays until they are gone.
        await writes.DeleteAsync(leftovers.Where(one => Bookkeeping.IsPage(one.Name)), cancel);
        await writes.DeleteAsync(leftovers.Where(one => !Bookkeeping.IsPage(one.Name)), cancel);
        Deleted = leftovers.Count;
        // An import raises a counter, so that subscribers get a gap and no number twice.
        foreach (var some in counters.Chunk(ValueBatch.MaxValues))
            await writes.StoreAsync([.. some], line: null, cancel);

        void Add(ValueView value)
        {
            if (!comparison.IsLeftover(value, ReplacesAll))
                return;
            if (ImportComparison.IsEventCounter(value.Name))
                counters.Add(value);
            else
                leftovers.Add((value.Key, value.Name));
        }
    }

    private async Task<ImportComparison> CompareAsync(CancellationToken cancel)
    {
        var compared = new ImportComparison(file.Classes);
        await writes.ReadStoredAsync(null, compared.AddStored, cancel);
        await writes.ReadFileAsync(file, AddUnlessExpired, cancel);
        return compared;

        void AddUnlessExpired(ValueView value)
        {
            if (!ImportFile.HasExpired(value))
                compared.AddImported(value);
        }
    }
}
