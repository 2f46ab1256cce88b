using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Lab.Experiments;
using Divvy.Lab.Failover.Stages;

namespace Divvy.Lab.Failover;

/// <summary><c>divvy lab failover</c>.</summary>
internal static class FailoverCommand
{
    public static Command Create(CommandConsole console)
    {
        var standard = new LabSettings { Folder = "" };
        var etcd = LabEtcd.CreateOption();
        var nodes = Nodes();
        var rounds = TypedOption.Number("--rounds", standard.Rounds, 0, 10_000, "Random rounds at the end.");
        var seed = TypedOption.Number(
            "--seed", standard.Seed, int.MinValue, int.MaxValue, "The seed for the random rounds.");
        var instances = TypedOption.Number("--instances", standard.Instances, 2, 100, "Instances, one process each.");
        var shards = TypedOption.Number("--shards", standard.Shards, 1, 100_000, "Shards of the namespace.");
        var rps = TypedOption.OptionalNumber(
            "--rps", 1, 100_000,
            "Requests per second while shards are moved on purpose. Default: what the machine sustains, up to 2000.");
        var delay = HandoffDelayOption.Create("drain");
        var only = OnlyOption.Create("Only these scenarios", FailoverLab.Names);
        var keep = TypedOption.Flag("--keep", "Keep logs and journals, and print their location.");
        var format = OutputOption.Create();
        var command = new Command("failover", $"Run the runbook as a test; {Verdicts.ExitCodes}")
        {
            etcd, nodes, rounds, seed, instances, shards, rps, delay, only, keep, format,
        };
        command.Validators.Add(result =>
        {
            if (result.GetResult(etcd) is { Implicit: false } && result.GetResult(nodes) is { Implicit: false })
                result.AddError("--nodes applies to the embedded store; with --etcd there is none.");
        });
        command.SetAction((parsed, cancellationToken) => RunAsync(
            console,
            standard with
            {
                Etcd = parsed.GetValue(etcd),
                Nodes = parsed.GetValue(nodes),
                Rounds = parsed.GetValue(rounds),
                Seed = parsed.GetValue(seed),
                Instances = parsed.GetValue(instances),
                Shards = parsed.GetValue(shards),
                RequestsPerSecond = parsed.GetValue(rps),
                HandoffDelay = parsed.GetValue(delay).Value,
                Only = TypedOption.Split(parsed.GetValue(only)),
                Folder = Directory.CreateTempSubdirectory("divvy-lab-").FullName,
            },
            parsed.GetValue(keep),
            parsed.GetValue(format),
            cancellationToken));
        return command;
    }

    private static Option<int> Nodes() => new Option<int>("--nodes")
    {
        Description = "Run on this many durable members of the embedded store, so that a server that is killed "
            + "takes its part of the store with it; by default the store is one in-memory member.",
        HelpName = "1|3",
    }.Require(nodes => nodes is 1 or 3, "--nodes is 1 or 3.");

    private static async Task<int> RunAsync(
        CommandConsole console,
        LabSettings settings,
        bool keep,
        OutputFormat format,
        CancellationToken cancellationToken)
    {
        using var stop = new StopSignal(isSupervised: false, cancellationToken);
        try
        {
            var report = await LabRun.RunAsync(
                console, format,
                finished => new FailoverLab(settings, console.Error, finished).RunAsync(keep, stop.Token),
                PrintSummary, stop.Token);
            return (int)report.Verdict.ToExitCode();
        }
        finally
        {
            if (!keep)
                Directory.Delete(settings.Folder, recursive: true);
        }
    }

    private static void PrintSummary(TextWriter writer, LabReport report)
    {
        LabPrinter.PrintSum(writer, report.Scenarios, null, $"; store: {report.Store}, seed {report.Seed}");
        if (report.Folder is not null)
            writer.WriteLine($"logs and journals: {report.Folder}");
    }
}
