using Microsoft.Extensions.Hosting;

namespace Divvy.Server;

/// <summary>A host lifetime that leaves Ctrl+C and SIGTERM to the process, so that the server does not stop before the
/// components that depend on it have drained.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NoSignals : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
