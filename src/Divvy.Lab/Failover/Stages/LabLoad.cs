using System.Globalization;
using System.Text;
using System.Text.Json;
using Divvy.Commands.Admin;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Lab.Experiments;
using Divvy.Lab.Load;
using Divvy.Lab.Measurement;

namespace Divvy.Lab.Failover.Stages;

/// <summary>A <c>divvy load</c> process that runs while a scenario disturbs.</summary>
internal sealed class LabLoad
{
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Undisturbed = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CoolDown = TimeSpan.FromSeconds(1);

    private readonly ChildProcess process;
    private readonly StringBuilder output;

    private LabLoad(ChildProcess process, StringBuilder output)
    {
        this.process = process;
        this.output = output;
    }

    /// <summary>Starts it and gives it time to warm up.</summary>
    public static async Task<LabLoad> StartAsync(
        LabStage stage, int requestsPerSecond, CancellationToken cancellationToken)
    {
        var output = new StringBuilder();
        var log = stage.Processes.Log("load");
        var began = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var process = ChildProcess.StartSupervised(
            "load",
            [
                "load", "--namespace", stage.Name, "--server", stage.Addresses, "--rps", Text(requestsPerSecond),
                "--duration", "24h", "--warm-up", new Duration(WarmUp).ToString(), "--keys", Text(10 * stage.Shards),
                "-o", "json",
            ],
            line => output.AppendLine(line),
            TakeError,
            stage.Processes.Variables);
        stage.Processes.Adopt(process);
        // It exits if it gets no routing table, which StopAsync reports.
        await Task.WhenAny(began.Task, process.Exited).WaitAsync(cancellationToken);
        await Task.Delay(WarmUp, cancellationToken);
        return new LabLoad(process, output);

        void TakeError(string line)
        {
            log(line);
            if (line == ReadyPhrases.Load)
                began.TrySetResult();
        }
    }

    /// <summary>Runs a load for a few seconds while nothing is disturbed.</summary>
    public static async Task<Baseline> MeasureAsync(
        LabStage stage, int requestsPerSecond, CancellationToken cancellationToken)
    {
        var load = await StartAsync(stage, requestsPerSecond, cancellationToken);
        var meter = new ProcessorMeter();
        await Task.Delay(Undisturbed, cancellationToken);
        var use = meter.Read();
        var seen = await load.StopAsync(cancellationToken);
        return new Baseline(requestsPerSecond, seen.P99Ms, use);
    }

    /// <summary>Lets it run a little longer, ends it, and returns what it saw.</summary>
    public async Task<LoadReport> StopAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(CoolDown, cancellationToken);
        var code = await process.StopAsync(LabStage.Patience);
        try
        {
            return JsonSerializer.Deserialize<LoadReport>(output.ToString(), AdminClient.Json)
                ?? throw new JsonException("null");
        }
        catch (JsonException failure)
        {
            throw new CommandException(
                ExitCode.Failed, $"load exited with {code} and without a report:\n  {process.Tail}", failure);
        }
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
