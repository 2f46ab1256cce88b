using Divvy.Commands.Output;
using Divvy.Commands.Processes;

namespace Divvy.Cli.Up;

/// <summary>Child processes of <c>divvy up</c>. One that ends by itself, or is killed, is reported and not replaced:
/// that the others go on is what a demonstration is for.</summary>
/// <param name="report">Takes their lines.</param>
/// <param name="consequence">What becomes of the others when one has ended.</param>
internal sealed class UpChildren(Action<string> report, string consequence) : IAsyncDisposable
{
    private static readonly TimeSpan patience = TimeSpan.FromSeconds(20);

    private readonly List<ChildProcess> children = [];
    private readonly List<Task> watches = [];
    private volatile bool stopping;

    /// <summary>Starts this program with other arguments. Completes when it has logged that it is ready.</summary>
    public Task StartAsync(string name, IEnumerable<string> arguments, string readyPhrase)
    {
        var ready = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var child = ChildProcess.StartSupervised(name, arguments, Take, Take);
        children.Add(child);
        watches.Add(WatchAsync(child, ready));
        return ready.Task;

        void Take(string line)
        {
            report($"{name} | {line}");
            if (line.Contains(readyPhrase, StringComparison.Ordinal))
                ready.TrySetResult();
        }
    }

    /// <summary>Asks all to stop in good order and waits for them.</summary>
    public async ValueTask DisposeAsync()
    {
        stopping = true;
        await Task.WhenAll(children.Select(child => child.StopAsync(patience)));
        await Task.WhenAll(watches);
        foreach (var child in children)
            await child.DisposeAsync();
    }

    private async Task WatchAsync(ChildProcess child, TaskCompletionSource ready)
    {
        var code = await child.Exited;
        if (!stopping)
            report($"{child.Name} exited with {code}; {consequence}");
        ready.TrySetException(new CommandException(
            ExitCode.Failed, $"{child.Name} exited with {code} before it was ready. Its last lines:\n  {child.Tail}"));
        _ = ready.Task.Exception;
    }
}
