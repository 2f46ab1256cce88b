using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Lab.Experiments;

namespace Divvy.Lab.EtcdLab;

/// <summary><c>divvy lab etcd run</c>.</summary>
internal static class RunEtcdCommand
{
    public static Command Create(CommandConsole console)
    {
        var options = new RunOptions();
        var report = TypedOption.Text(
            "--report", "DIR", "Write report.html, report.md with pictures, and report.json there.");
        var format = OutputOption.Create();
        var command = CommandSymbols.Create(
            "run", $"Run the scenarios as a test; {Verdicts.ExitCodes}",
            [.. options.All, report, format]);
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var (named, settings) = (options.Named(parsed), options.Read(parsed, console));
            var folder = ReportPages.FolderOf(parsed.GetValue(report));
            var isJson = parsed.GetValue(format) == OutputFormat.Json;
            var text = isJson ? TextWriter.Null : console.Output;
            using var stop = new StopSignal(isSupervised: false, cancellationToken);
            if (settings.Given is { } given)
                await GivenCluster.CheckAsync(given, parsed.GetValue(options.Force), stop.Token);
            var run = new EtcdLabRun(settings, console.Error, scenario => LabPrinter.Print(text, scenario));
            var result = await run.RunAsync(named, stop.Token);
            if (folder is not null)
                result.Pages(run.Pictures).Write(folder, result);
            if (isJson)
                console.WriteJson(result);
            LabPrinter.PrintSum(text, result.Scenarios, folder);
            foreach (var part in result.LeftOut)
                await text.WriteLineAsync($"left out: {part}", CancellationToken.None);
            return (int)result.Verdict.ToExitCode();
        });
        return command;
    }
}
