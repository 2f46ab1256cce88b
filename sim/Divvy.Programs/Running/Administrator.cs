using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Running;

/// <summary>Performs a script's commands and faults as docs/operate says, and records when. It repeats a command that
/// fails, and follows one procedure at a time.</summary>
internal sealed class Administrator(ICluster cluster, Outside outside, History history)
{
    private const int ValuesPerImport = 500;
    private const int LargeValueBytes = 4000;
    private const int LargeValuesPerImport = 10;

    private static readonly TimeSpan patience = TimeSpan.FromMinutes(2);

    /// <summary>How long a new cluster runs without values before the operator pauses it.</summary>
    private static readonly TimeSpan runsEmptyFor = TimeSpan.FromSeconds(5);

    private readonly SemaphoreSlim procedure = new(1);

    public async Task PerformAsync(Instruction one)
    {
        var isProcedure = one.Op is Op.Retry or Op.Drop or Op.Pause or Op.Reimport or Op.Migrate or Op.Restore or Op.Failover or Op.FullShard;
        if (isProcedure)
            await procedure.WaitAsync();
        var began = outside.Now;
        try
        {
            await (one.Op switch
            {
                Op.Retry or Op.Drop => RepeatAsync(() => cluster.ChangeParkedAsync(drops: one.Op == Op.Drop)),
                Op.Pause => WhilePausedAsync(writes: false, () => Task.Delay(one.Duration, outside.Time)),
                Op.Reimport => WhilePausedAsync(writes: true, async () => await ImportAsync(await ExportAsync())),
                Op.Migrate => WhilePausedAsync(writes: true, MigrateAsync),
                Op.Rebuild or Op.Rewind => cluster.RunAsync(0, new($"{history.Prefix}operator", 0, $"{one}")),
                _ => cluster.DisturbAsync(one),
            });
        }
        finally
        {
            history.Operations.Enqueue(new(one, began, outside.Now));
            if (isProcedure)
                procedure.Release();
        }
    }

    /// <summary>Sets the clocks ahead by more than the longest retention, which is nine days.</summary>
    public void PassRetentions()
    {
        ((ISimulatedCluster)cluster).AdvanceClocks(TimeSpan.FromDays(10));
        history.Operations.Enqueue(new(new(Op.Later), outside.Now, outside.Now));
    }

    public async Task RecoverAsync()
    {
        await cluster.HealAsync();
        // An attempt to pause that has failed can still have arrived.
        await RepeatAsync(cluster.ResumeAsync);
    }

    public Task<IReadOnlyList<ExportedValue>> ExportAsync() => ReadAsync(cluster.ExportAsync);

    public Task<IReadOnlyList<ParkedWork>> ListParkedAsync() => ReadAsync(cluster.ListParkedAsync);

    private async Task WhilePausedAsync(bool writes, Func<Task> work)
    {
        await RepeatAsync(() => cluster.PauseAsync(writes));
        await work();
        await RepeatAsync(cluster.ResumeAsync);
    }

    private async Task MigrateAsync()
    {
        var values = await ExportAsync();
        ((ISimulatedCluster)cluster).Replace();
        await Task.Delay(runsEmptyFor, outside.Time);
        await RepeatAsync(() => cluster.PauseAsync(writes: true));
        await ImportAsync(values);
    }

    private async Task ImportAsync(IReadOnlyList<ExportedValue> values)
    {
        var isLarge = values.ToLookup(value => value.Bytes.Length > LargeValueBytes);
        foreach (var batch in isLarge[false].Chunk(ValuesPerImport).Concat(isLarge[true].Chunk(LargeValuesPerImport)))
            await RepeatAsync(() => cluster.ImportAsync(batch));
    }

    private async Task<T> ReadAsync<T>(Func<Task<T>> read)
    {
        T result = default!;
        await RepeatAsync(async () => result = await read());
        return result;
    }

    /// <exception cref="StuckException">The command keeps failing.</exception>
    private async Task RepeatAsync(Func<Task> command)
    {
        var deadline = outside.Now + patience;
        while (true)
        {
            try
            {
                await command();
                return;
            }
            catch (IOException failure)
            {
                if (outside.Now > deadline)
                    throw new StuckException("a command keeps failing", failure.Message);
            }

            await Task.Delay(TimeSpan.FromMilliseconds(500), outside.Time);
        }
    }
}
