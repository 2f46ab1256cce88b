using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Commands.Streams.Leases;
using Divvy.Lab.Experiments;
using Divvy.Lab.Rebalancing.Stages;

namespace Divvy.Lab.Rebalancing;

/// <summary><c>divvy lab kcl</c>.</summary>
internal static class KclCommand
{
    /// <summary>The lease stores take no shorter one.</summary>
    private static readonly TimeSpan shortestLease = TimeSpan.FromSeconds(1);

    public static Command Create(CommandConsole console)
    {
        var standard = new KclSettings { LeaseStore = LeaseOptions.Table, Folder = "" };
        var store = TypedOption.Text(
            "--lease-store", LeaseOptions.Table, $"{LeaseOptions.Table}|{LeaseOptions.Distributor}",
            $"{LeaseOptions.Table}: the lease table on an emulator; {LeaseOptions.Distributor}: a server.");
        store.AcceptOnlyFromAmong(LeaseOptions.Table, LeaseOptions.Distributor);
        var etcd = LabEtcd.CreateOption($"implies --lease-store {LeaseOptions.Distributor}");
        etcd.Validators.Add(result =>
        {
            if (result.GetResult(store) is { Tokens: [{ Value: LeaseOptions.Table }] })
                result.AddError($"--etcd is the store of a server; --lease-store {LeaseOptions.Table} uses none.");
        });
        var rate = TypedOption.OptionalNumber(
            "--rps", 1, 100_000,
            "Records written per second from phase 2 on. Default: what the machine sustains, up to 2000.");
        var delay = HandoffDelayOption.Create("leave");
        var lease = TypedOption.Duration(
            "--lease-duration", new Duration(standard.LeaseDuration), "When a silent worker's leases expire.");
        lease.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<Duration>() is var given && given.Value < shortestLease)
                result.AddError($"--lease-duration {given} is out of range: at least {new Duration(shortestLease)}.");
        });
        var only = OnlyOption.Create("Run up to and including these scenarios", KclLab.Names);
        var report = TypedOption.Text(
            "--report", "DIR",
            "Where report.md, report.json, pictures and logs go. Default: a new temporary "
                + "directory.");
        var format = OutputOption.Create();
        var supervised = SupervisedOption.Create();
        var command = new Command(
            "kcl", $"Run the Kinesis rebalancing experiment as a test; {Verdicts.ExitCodes}")
        {
            store, etcd, rate, lease, delay, only, report, format, supervised,
        };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var settings = standard with
            {
                LeaseStore = parsed.GetValue(etcd) is null ? parsed.GetRequiredValue(store) : LeaseOptions.Distributor,
                Etcd = parsed.GetValue(etcd),
                HandoffDelay = parsed.GetValue(delay).Value,
                RecordsPerSecond = parsed.GetValue(rate),
                LeaseDuration = parsed.GetValue(lease).Value,
                Only = TypedOption.Split(parsed.GetValue(only)),
                Folder = Path.GetFullPath(
                    parsed.GetValue(report) ?? Directory.CreateTempSubdirectory("divvy-kcl-").FullName),
            };
            using var stop = new StopSignal(parsed.GetValue(supervised), cancellationToken);
            Directory.CreateDirectory(settings.Folder);
            var result = await LabRun.RunAsync(
                console, parsed.GetValue(format),
                finished => new KclLab(settings, console, console.Error, finished).RunAsync(stop.Token),
                PrintSummary, stop.Token);
            return (int)result.Verdict.ToExitCode();
        });
        return command;
    }

    private static void PrintSummary(TextWriter writer, KclReport report) => LabPrinter.PrintVerdict(
        writer,
        report.Scenarios,
        $"; leases in {report.LeaseStore}; report: {Path.Combine(report.Folder, "report.md")}");
}
