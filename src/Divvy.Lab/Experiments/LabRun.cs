using Divvy.Commands.Output;

namespace Divvy.Lab.Experiments;

/// <summary>Runs an experiment for a command: prints each scenario when it ends, and then the result.</summary>
internal static class LabRun
{
    /// <exception cref="CommandException">It was stopped.</exception>
    public static async Task<TReport> RunAsync<TReport>(
        CommandConsole console,
        OutputFormat format,
        Func<Action<ScenarioReport>, Task<TReport>> run,
        Action<TextWriter, TReport> printSummary,
        CancellationToken stop)
    {
        var text = format == OutputFormat.Table ? console.Output : TextWriter.Null;
        try
        {
            var report = await run(scenario => LabPrinter.Print(text, scenario));
            console.Write(format, report, printSummary);
            return report;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            throw new CommandException(ExitCode.Failed, "the lab was stopped before it finished");
        }
    }
}
