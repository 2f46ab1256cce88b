using Divvy.Cli.Admin;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;

namespace Divvy.Cli.Values;

/// <summary>Keeps the writes of a namespace paused during an export or an import. The pause expires if this process
/// dies, unless an import has begun to change values.</summary>
internal sealed class ExportPause(PauseClient pauses, long id, TimeProvider time) : IAsyncDisposable
{
    private const int LastsMs = 60_000;

    private static readonly TimeSpan renewEvery = TimeSpan.FromSeconds(10);

    /// <summary>Longer than the servers take another import that was killed for a running one.</summary>
    private static readonly TimeSpan otherImportWait = TimeSpan.FromSeconds(30);

    private long renewedAt = time.GetTimestamp();

    /// <summary>An import has changed values, and has not finished.</summary>
    public bool IsHeld { get; private set; }

    /// <summary>Returns when no instance writes any more. With the file of an import, it replaces the pause that a
    /// killed attempt has left.</summary>
    public static async Task<ExportPause> BeginAsync(
        AdminCall call, TimeProvider time, string? import, CancellationToken cancel)
    {
        var pauses = new PauseClient(call, time);
        var request = new PauseRequest(Writes: true, LastsMs);
        var view = import is null
            ? await pauses.PauseAsync(request, cancel)
            : await BeginImportAsync(pauses, request, import, time, cancel);
        var pause = new ExportPause(pauses, view.Id, time);
        try
        {
            await pauses.ConfirmAsync(view, cancel);
            return pause;
        }
        catch
        {
            await pause.DisposeAsync();
            throw;
        }
    }

    public Task RenewIfDueAsync(CancellationToken cancel) =>
        time.GetElapsedTime(renewedAt) < renewEvery ? Task.CompletedTask : RenewAsync(cancel);

    /// <summary>Fails if the pause has ended, so a success shows that it has lasted until now.</summary>
    public async Task RenewAsync(CancellationToken cancel)
    {
        await pauses.PauseAsync(new(Writes: true, LastsMs, id), cancel);
        renewedAt = time.GetTimestamp();
    }

    /// <summary>From now on, only <see cref="FinishImportAsync"/> or an operator ends the pause.</summary>
    public async Task HoldForImportAsync(string file, CancellationToken cancel)
    {
        if (IsHeld)
            return;
        IsHeld = true;
        await pauses.PauseForImportAsync(new(Writes: true, LastsMs, id), file, cancel);
    }

    /// <param name="replacesAll">Nothing is left of other unfinished imports, so their pauses end too.</param>
    /// <param name="cancel">Ends the wait.</param>
    public async Task FinishImportAsync(bool replacesAll, CancellationToken cancel)
    {
        // If another import has taken its place, the values are not those of this one.
        await RenewAsync(cancel);
        await pauses.ResumeAsync(id, replacesAll, cancel);
        IsHeld = false;
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            if (!IsHeld)
                await pauses.ResumeAsync(id, isForced: false, CancellationToken.None);
        }
        catch (CommandException)
        {
            // It expires within a minute.
        }
    }

    private static async Task<PauseView> BeginImportAsync(
        PauseClient pauses, PauseRequest request, string file, TimeProvider time, CancellationToken cancel)
    {
        var start = time.GetTimestamp();
        while (true)
        {
            try
            {
                return await pauses.PauseForImportAsync(request, file, cancel);
            }
            catch (CommandException other)
                when (other.Code == ExitCode.Conflict && time.GetElapsedTime(start) < otherImportWait)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), time, cancel);
            }
        }
    }
}
