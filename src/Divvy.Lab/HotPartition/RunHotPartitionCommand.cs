using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Lab.Experiments;
using Divvy.Lab.HotPartition.Stages;

namespace Divvy.Lab.HotPartition;

/// <summary><c>divvy lab hot-partition run</c>.</summary>
internal static class RunHotPartitionCommand
{
    public static Command Create(CommandConsole console)
    {
        var options = new HotOptions(usesKnownPorts: false);
        var duration = TypedOption.Duration("--duration", Duration.Seconds(15), "How long each load runs.").Require(
            given => given.Value >= TimeSpan.FromSeconds(5),
            "--duration must be at least 5s: heat takes a while to show.");
        var etcd = LabEtcd.CreateOption();
        var only = OnlyOption.Create("Only these scenarios", HotPartitionLab.Names);
        var report = TypedOption.Text(
            "--report", "DIR", "Write report.html, report.md with pictures, and report.json there.");
        var format = OutputOption.Create();
        var command = new Command("run", $"Run the runbook as a test; {Verdicts.ExitCodes}")
        {
            duration, etcd, only, report, format,
        };
        options.AddTo(command);
        command.SetAction(async (parsed, cancellationToken) =>
        {
            using var stop = new StopSignal(isSupervised: false, cancellationToken);
            var settings = options.Read(parsed) with
            {
                Folder = Directory.CreateTempSubdirectory("divvy-hot-").FullName,
                Etcd = parsed.GetValue(etcd),
            };
            try
            {
                var result = await LabRun.RunAsync(
                    console,
                    parsed.GetValue(format),
                    finished => new HotPartitionLab(
                        settings, parsed.GetValue(duration).Value, TypedOption.Split(parsed.GetValue(only)),
                        ReportPages.FolderOf(parsed.GetValue(report)), console.Error, finished).RunAsync(stop.Token),
                    (writer, done) => LabPrinter.PrintSum(writer, done.Scenarios, done.Folder),
                    stop.Token);
                return (int)result.Verdict.ToExitCode();
            }
            finally
            {
                Directory.Delete(settings.Folder, recursive: true);
            }
        });
        return command;
    }
}
