using Divvy.Cli.Admin;
using Divvy.Commands.Output;

namespace Divvy.Cli.Values;

/// <summary>Keeps the writes of a namespace paused during an export or an import. The pause expires if this process
/// dies.</summary>
internal sealed class ExportPause(PauseClient pauses, long id, TimeProvider time) : IAsyncDisposable
{
    private const int LastsMs = 60_000;

    private static readonly TimeSpan renewEvery = TimeSpan.FromSeconds(10);

    private long renewedAt = time.GetTimestamp();

    /// <summary>Returns when no instance writes any more.</summary>
    public static async Task<ExportPause> BeginAsync(AdminCall call, TimeProvider time, CancellationToken cancel)
    {
        var pauses = new PauseClient(call, time);
        var view = await pauses.PauseAsync(new(Writes: true, LastsMs), cancel);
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

    public async ValueTask DisposeAsync()
    {
        try
        {
            await pauses.ResumeAsync(id, CancellationToken.None);
        }
        catch (CommandException)
        {
            // It expires within a minute.
        }
    }
}
