using Divvy.Cli.Admin;
using Divvy.Coordination.Admin;

namespace Divvy.Cli.Values;

/// <summary>The pause of <c>divvy values import --pause</c>. It also holds back the application's writes until the
/// import is complete, so they stay paused if that fails.</summary>
internal sealed class ImportPause(AdminCall call, PauseClient pauses, long id, bool wereWritesPaused)
{
    public static async Task<ImportPause> BeginAsync(AdminCall call, CancellationToken cancel)
    {
        var pauses = new PauseClient(call, TimeProvider.System);
        var before = await call.Client.GetAsync<NamespaceView>(call.Path(), cancel);
        var pause = await pauses.PauseAsync(new(Writes: true), cancel);
        call.Note($"Paused the writes and the work of {call.Namespace}.");
        await pauses.ConfirmAsync(pause, cancel);
        return new(call, pauses, pause.Id, before.Paused is "writes");
    }

    /// <summary>Leaves only the work paused, unless someone else has paused the writes.</summary>
    public async Task AllowWritesAsync(CancellationToken cancel)
    {
        var pause = wereWritesPaused ? null : await pauses.PauseAsync(new(Writes: false, Id: id), cancel);
        if (pause is { Paused: not "writes" })
            await pauses.ConfirmAsync(pause, cancel);
        else
            call.Note("The writes stay paused. To allow them, resume the namespace.");
    }
}
