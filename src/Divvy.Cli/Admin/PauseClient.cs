using Divvy.Commands.Output;
using Divvy.Coordination.Admin;

namespace Divvy.Cli.Admin;

/// <summary>Pauses and resumes one namespace through the admin API.</summary>
internal sealed class PauseClient(AdminCall call, TimeProvider time)
{
    private static readonly TimeSpan lookEvery = TimeSpan.FromMilliseconds(200);

    /// <summary>Longer than a write and a session of an instance that has crashed can take by default.</summary>
    private static readonly TimeSpan confirmWithin = TimeSpan.FromSeconds(30);

    public Task<PauseView> PauseAsync(PauseRequest request, CancellationToken cancel) =>
        call.Client.PostAsync<PauseView>(call.Path("pause"), request, cancel);

    /// <summary>Begins the pause of an import. With an ID, it keeps that pause until the ID ends it, where a server of
    /// version 0.4.0 only renews it.</summary>
    public Task<PauseView> PauseForImportAsync(PauseRequest request, string file, CancellationToken cancel) =>
        call.Client.PostAsync<PauseView>(call.WithQuery("pause", ("import", file)), request, cancel);

    /// <summary>Ends one pause, or for null the one without an end. With force, those of imports end too.</summary>
    public Task<NamespaceView> ResumeAsync(long? id, bool isForced, CancellationToken cancel) =>
        call.Client.DeleteAsync<NamespaceView>(
            call.WithQuery("pause", ("id", id is null ? null : $"{id}"), ("force", isForced ? "true" : null)), cancel);

    /// <summary>Waits until every instance has applied a pause.</summary>
    public async Task<PauseView> ConfirmAsync(PauseView pause, CancellationToken cancel)
    {
        var start = time.GetTimestamp();
        while (pause.WaitingFor.Count > 0)
        {
            if (time.GetElapsedTime(start) > confirmWithin)
            {
                throw new CommandException(
                    ExitCode.Failed,
                    $"{string.Join(", ", pause.WaitingFor)} did not confirm the pause of {call.Namespace}. An instance"
                        + " of an earlier version cannot be paused, and a write that is in doubt delays the others");
            }

            await Task.Delay(lookEvery, time, cancel);
            pause = await call.Client.GetAsync<PauseView>($"{call.Path("pause")}?id={pause.Id}", cancel);
        }

        return pause;
    }
}
