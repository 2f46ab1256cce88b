using System.Diagnostics;
using Divvy.Commands.Output;
using Divvy.Commands.Processes;
using Divvy.Lab.Experiments;

namespace Divvy.Lab.EtcdLab.Clusters;

/// <summary>Waits for programs that say over HTTP when they are ready.</summary>
internal static class Readiness
{
    private static readonly TimeSpan pause = TimeSpan.FromMilliseconds(200);

    /// <exception cref="CommandException">It took too long, or one of the lab's processes ended.</exception>
    public static async Task WaitAsync(
        LabProcesses processes, string what, Func<Task<bool>> isReady, CancellationToken cancellationToken)
    {
        var last = "";
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < LabProcesses.StartTimeout;)
        {
            if (processes.Children.FirstOrDefault(child => child.Exited.IsCompleted) is { } ended)
                throw Ended(ended);
            try
            {
                if (await isReady())
                    return;
            }
            catch (CommandException failure)
            {
                last = $": {failure.Message}";
            }
            await Task.Delay(pause, cancellationToken);
        }
        throw new CommandException(ExitCode.Failed, $"timed out waiting until {what}{last}");
    }

    public static CommandException Ended(ChildProcess child) =>
        new(ExitCode.Failed, $"{child.Name} exited unexpectedly. Its last lines:\n  {child.Tail}");
}
