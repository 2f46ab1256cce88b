using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Lab.Experiments;
using Divvy.Lab.HotPartition.Reports;
using Divvy.Lab.HotPartition.Stages;

namespace Divvy.Lab.HotPartition;

/// <summary><c>divvy lab hot-partition run</c>.</summary>
internal static class RunHotPartitionCommand
{
    public static Command Create(CommandConsole console)
    {
        var options = new HotOptions(usesKnownPorts: false);
        var duration = TypedOption.Duration("--duration", Duration.Seconds(15), "How long each load runs.");
        duration.Validators.Add(result =>
        {
            if (!result.Errors.Any() && result.GetValueOrDefault<Duration>().Value < TimeSpan.FromSeconds(5))
                result.AddError("--duration must be at least 5s: heat takes a while to show.");
        });
        var only = OnlyOption.Create("Only these scenarios", HotPartitionLab.Names);
        var report = TypedOption.Text(
            "--report", "DIR", "Write report.html, report.md with pictures, and report.json there.");
        var format = OutputOption.Create();
        var command = new Command("run", "Run the runbook as a test; exit code 1 if a target is missed.")
        {
            duration, only, report, format,
        };
        options.AddTo(command);
        command.SetAction(async (parsed, cancellationToken) =>
        {
            using var stop = new StopSignal(isSupervised: false, cancellationToken);
            var settings = options.Read(parsed) with
            {
                Folder = Directory.CreateTempSubdirectory("divvy-hot-").FullName,
            };
            try
            {
                var lab = new HotPartitionLab(
                    settings,
                    parsed.GetValue(duration).Value,
                    TypedOption.Split(parsed.GetValue(only)),
                    ReportPages.FolderOf(parsed.GetValue(report)),
                    console.Error,
                    scenario =>
                    {
                        if (parsed.GetValue(format) == OutputFormat.Table)
                            LabPrinter.Print(console.Output, scenario);
                    });
                var result = await lab.RunAsync(stop.Token);
                Print(console, result, parsed.GetValue(format));
                return (int)(result.Passed ? ExitCode.Ok : ExitCode.Failed);
            }
            catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
            {
                throw new CommandException(ExitCode.Failed, "the lab was stopped before it finished");
            }
            finally
            {
                Directory.Delete(settings.Folder, recursive: true);
            }
        });
        return command;
    }

    private static void Print(CommandConsole console, HotReport report, OutputFormat format)
    {
        if (format == OutputFormat.Json)
        {
            console.WriteJson(report);
            return;
        }
        LabPrinter.PrintSum(console.Output, report.Scenarios, report.Passed, report.Folder);
    }
}
