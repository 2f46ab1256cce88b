using Divvy.Cli.Admin;
using Divvy.Coordination.Admin;

namespace Divvy.Cli.Values;

/// <summary>The pause of the work that <c>divvy values import --pause</c> leaves for the operator to end.</summary>
/// <param name="pauses">The namespace's pauses.</param>
/// <param name="own">The ID of the pause; null: the namespace was paused before.</param>
/// <param name="keepsWrites">Someone else has paused the writes.</param>
internal sealed class ImportPause(PauseClient pauses, long? own, bool keepsWrites)
{
    public bool KeepsWrites => keepsWrites;

    public static async Task<ImportPause> BeginAsync(AdminCall call, CancellationToken cancel)
    {
        var pauses = new PauseClient(call, TimeProvider.System);
        var before = await call.Client.GetAsync<NamespaceView>(call.Path(), cancel);
        var pause = await pauses.PauseAsync(new(Writes: false), cancel);
        call.Note($"Paused the writes and the work of {call.Namespace}.");
        return new(pauses, before.Paused is null ? pause.Id : null, pause.Paused is "writes");
    }

    /// <summary>For an import that has failed before it changed anything.</summary>
    public Task UndoAsync() =>
        own is null ? Task.CompletedTask : pauses.ResumeAsync(own, isForced: false, CancellationToken.None);
}
