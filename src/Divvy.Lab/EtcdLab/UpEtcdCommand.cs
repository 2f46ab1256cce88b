using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Lab.EtcdLab.Clusters;
using Divvy.Lab.Experiments;

namespace Divvy.Lab.EtcdLab;

/// <summary><c>divvy lab etcd up</c>: the cluster to try things on by hand, until told to stop.</summary>
internal static class UpEtcdCommand
{
    /// <summary>What scripts wait for: the last line.</summary>
    public const string ReadyPhrase = "The etcd lab is up";

    public static Command Create(CommandConsole console)
    {
        var options = new ClusterOptions(ClusterSettings.StandardQuota, "Puts are rejected above this size.");
        var bridge = TypedOption.Flag("--bridge", "The members reach each other through a 'divvy bridge' each.");
        var flags = TypedOption.Text("--bridge-flags", "'FLAG ...'", "The same, with these flags for the bridges.");
        var free = TypedOption.Flag("--free-ports", "Take any free ports, not 2379, 22379, 32379 and so on.");
        var supervised = SupervisedOption.Create();
        var command = new Command("up", "Start three members with failpoints, and Prometheus. Data is deleted on exit.")
        {
            options.Etcd, options.Quota, bridge, flags, free, options.NoPrometheus, supervised,
        };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var settings = options.Read(parsed) with
            {
                TakesFreePorts = parsed.GetValue(free),
                BridgeFlags = parsed.GetValue(flags)?.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                    ?? (parsed.GetValue(bridge) ? [] : null),
            };
            using var stop = new StopSignal(parsed.GetValue(supervised), cancellationToken);
            try
            {
                await ServeAsync(console.Output, settings, options.WithoutPrometheus(parsed), stop.Token);
            }
            catch (Exception end)
                when (end is OperationCanceledException or CommandException && stop.Token.IsCancellationRequested)
            {
                // Told to stop. Ctrl-C reaches etcd and Prometheus as well, which may have ended first.
            }
            return (int)ExitCode.Ok;
        });
        return command;
    }

    private static async Task ServeAsync(
        TextWriter output, ClusterSettings settings, string? withoutPrometheus, CancellationToken stop)
    {
        using var folder = new ScratchFolder();
        await using var processes = new LabProcesses(folder.Path);
        await using var cluster = new OwnCluster(settings, processes);
        var target = await cluster.StartAsync(stop);
        var port = settings.TakesFreePorts ? FreePort.Find() : LabPrometheus.KnownPort;
        var prometheus = withoutPrometheus is null
            ? $"{await LabPrometheus.StartAsync(target, port, processes, stop)}"
            : $"none: {withoutPrometheus}";
        var standIn = target.UsesStrace ? " (this etcd has none: strace emulates three)" : "";
        await output.WriteLineAsync($"""
            endpoints   {List(target.Access.Endpoints)}
            failpoints  {List(target.Failpoints)}{standIn}
            bridges     {List(target.Bridges)}
            Prometheus  {prometheus}
            logs        {folder.Path}
            {ReadyPhrase}. Load it: {OwnBinary.CommandName} bench put --endpoints {List(target.Access.Endpoints)}
            """,
            CancellationToken.None);
        await Task.WhenAny(processes.Children.Select(child => child.Exited)).WaitAsync(stop);
        throw Readiness.Ended(processes.Children.First(child => child.Exited.IsCompleted));
    }

    private static string List(IEnumerable<Uri> addresses) =>
        string.Join(',', addresses.Select(address => address.Authority).DefaultIfEmpty("none"));
}
