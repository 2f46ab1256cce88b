using Divvy.Cli.Admin;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;

namespace Divvy.Cli.Values;

/// <summary>Runs the steps of an import. Once one has paused the application's writes, they stay paused until the end,
/// because a turn or a sweep would mix what is stored with what is imported. After the first change, that
/// pause outlives a failure of the import.</summary>
internal sealed class ImportWrites(AdminCall call, TransferRun run, string fileName) : IAsyncDisposable
{
    private const int MaxDeletionsInFlight = 16;

    private readonly ValueClient client = new(call);
    private ExportPause? pause;

    /// <summary>The namespace stays paused if the import ends now.</summary>
    public bool IsUnfinished => pause?.IsHeld == true;

    public async Task PauseAsync(CancellationToken cancel) =>
        pause ??= await ExportPause.BeginAsync(call, TimeProvider.System, fileName, cancel);

    /// <summary>Runs a step of the import, and keeps up the pause if there is one.</summary>
    public Task<T> RetryAsync<T>(Func<Task<T>> step, CancellationToken cancel) => run.RetryAsync(
        async () =>
        {
            await KeepPauseAsync(cancel);
            return await step();
        },
        cancel);

    /// <summary>Reads the stored values of one key, or all for null, in the order of their keys' hashes.</summary>
    public async Task ReadStoredAsync(string? key, Action<ValueView> take, CancellationToken cancel)
    {
        string? from = null;
        do
        {
            var page = await RetryAsync(
                () => key is null
                    ? client.ExportAsync(from, cancel)
                    : client.ListAsync(key, from, ValueBatch.MaxValues, cancel),
                cancel);
            foreach (var value in page.Values)
                take(value);
            from = page.Next;
        }
        while (from is not null);
    }

    public async Task ReadFileAsync(ImportFile file, Action<ValueView> take, CancellationToken cancel)
    {
        for (var reader = file.Rewind(); reader.Read() is { } value; await KeepPauseAsync(cancel))
            take(value);
    }

    public async Task DeleteAsync(IEnumerable<(string Key, string Name)> values, CancellationToken cancel)
    {
        foreach (var some in values.Chunk(MaxDeletionsInFlight))
            await ChangeAsync(() => Task.WhenAll(some.Select(one => DeleteAsync(one.Key, one.Name, cancel))), cancel);
    }

    public Task StoreAsync(List<ValueView> values, long? line, CancellationToken cancel) =>
        ChangeAsync(() => client.ImportAsync(new(values), line, cancel), cancel);

    /// <inheritdoc cref="ExportPause.FinishImportAsync"/>
    public Task FinishAsync(bool replacesAll, CancellationToken cancel) =>
        pause?.FinishImportAsync(replacesAll, cancel) ?? Task.CompletedTask;

    public ValueTask DisposeAsync() => pause?.DisposeAsync() ?? default;

    private async Task ChangeAsync<T>(Func<Task<T>> step, CancellationToken cancel)
    {
        if (pause is not null)
            await pause.HoldForImportAsync(fileName, cancel);
        await RetryAsync(step, cancel);
    }

    private Task KeepPauseAsync(CancellationToken cancel) => pause?.RenewIfDueAsync(cancel) ?? Task.CompletedTask;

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
