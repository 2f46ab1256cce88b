using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Lab.Benchmarking.Reports;
using Divvy.Lab.Benchmarking.Sessions;
using Divvy.Lab.Options;
using Divvy.Server.Addresses;

namespace Divvy.Lab.Benchmarking;

/// <summary>The options of all benchmarks, with the names of etcd's tool; taken before or after the subcommand.
/// </summary>
internal sealed class BenchOptions
{
    private readonly Option<ServerList?> endpoints = TypedOption.Etcd(
        "--endpoints", "The server addresses; connection i uses endpoint i mod n. Default: 127.0.0.1:2379.");
    private readonly Option<int> conns = TypedOption.Number("--conns", 1, 1, 10_000, "Connections.");
    private readonly Option<int> clients = TypedOption.Number(
        "--clients", 1, 1, 100_000, "Clients, each with one request at a time; client j uses connection j mod conns.");
    private readonly Option<bool> precise = TypedOption.Flag("--precise", "Print times with all digits.");
    private readonly Option<bool> sample = TypedOption.Flag(
        "--sample", "Also print latency and throughput second by second.");
    private readonly Option<bool> targetLeader = TypedOption.Flag("--target-leader", "Connect to the leader only.");
    private readonly Option<Duration> autoSync = GoDuration.Option(
        "--auto-sync-interval", default, "Refresh the member list this often; reconnects then try each member.");
    private readonly Option<bool> perfdash = TypedOption.Flag(
        "--report-perfdash", "Also write the percentiles for perfdash, into $ARTIFACTS or _artifacts.");
    private readonly AccessOptions access = new();
    private readonly Option<OutputFormat> format = OutputOption.Create();

    private IReadOnlyList<Option> All =>
    [
        endpoints, conns, clients, precise, sample, targetLeader, autoSync, .. access.All, perfdash, format,
    ];

    /// <summary>The names of those that were typed.</summary>
    public IEnumerable<string> Given(ParseResult parsed) =>
        All.Where(option => parsed.GetResult(option) is { Implicit: false }).Select(option => option.Name);

    /// <summary>Adds them to the command and everything below it.</summary>
    public void AddTo(Command command)
    {
        foreach (var option in All)
        {
            option.Recursive = true;
            command.Options.Add(option);
        }
    }

    /// <exception cref="CommandException">They contradict each other, or a file cannot be read.</exception>
    public BenchSettings Read(ParseResult parsed, CommandConsole console)
    {
        LoadOptions.RefuseIf(
            parsed.GetValue(targetLeader) && parsed.GetValue(autoSync) != default,
            "--target-leader and --auto-sync-interval exclude each other: choose one.");
        var members = parsed.GetValue(endpoints)?.Servers ?? [new Uri("http://127.0.0.1:2379")];
        return access.Read(parsed, console, members) with
        {
            Connections = parsed.GetValue(conns),
            Clients = parsed.GetValue(clients),
            IsPrecise = parsed.GetValue(precise),
            KeepsSeconds = parsed.GetValue(sample),
            TargetsLeader = parsed.GetValue(targetLeader),
            SyncInterval = parsed.GetValue(autoSync).Value,
            Format = parsed.GetValue(format),
            PerfdashFolder = parsed.GetValue(perfdash) ? PerfdashFile.Folder(console) : null,
            Progress = console.IsErrorInteractive ? console.Error : null,
        };
    }
}
