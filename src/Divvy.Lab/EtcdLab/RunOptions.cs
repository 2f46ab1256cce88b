using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Lab.Benchmarking;
using Divvy.Lab.EtcdLab.Clusters;
using Divvy.Lab.EtcdLab.Scenarios;
using Divvy.Lab.EtcdLab.Stages;
using Divvy.Server.Addresses;

namespace Divvy.Lab.EtcdLab;

/// <summary>What <c>divvy lab etcd run</c> is to run, and on what.</summary>
internal sealed class RunOptions
{
    private static readonly string names =
        string.Join(", ", EtcdLabRun.All.Select((scenario, number) => $"{number} {scenario.Name}"));

    private readonly Argument<string[]> scenarios = new("SCENARIO")
    {
        Description = $"By name or number. Default: all of: {names}.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private readonly ClusterOptions cluster = new(64 << 20, "The members' quota in size-limit.");
    private readonly Option<Duration> duration = TypedOption.Duration(
        "--duration", Duration.Seconds(6), "How long one phase of a scenario runs.");
    private readonly Option<int> clients = TypedOption.Number(
        "--clients", 1000, 1, 10_000, "Clients of the heavy loads, a connection each; the others have a tenth.");
    private readonly Option<int> rate = LoadOptions.Rate();
    private readonly Option<ServerList?> endpoints = TypedOption.Etcd(
        "--endpoints", "Use this existing cluster; list every member once.");
    private readonly Option<ServerList?> failpoints = TypedOption.Servers(
        "--failpoints", "Its members' GOFAIL_HTTP, in the order of --endpoints.");
    private readonly Option<ServerList?> bridges = TypedOption.Servers(
        "--bridges", "The --control of each 'divvy bridge' between its members.");
    private readonly AccessOptions access = new();

    public Option<bool> Force { get; } = TypedOption.Flag("--force", "Run even if the cluster holds other keys.");

    public IEnumerable<Symbol> All =>
        [scenarios, duration, clients, rate, cluster.NoPrometheus, .. OfOwn, endpoints, .. OfGiven];

    private Option[] OfOwn => [cluster.Etcd, cluster.Quota];

    private Option[] OfGiven => [failpoints, bridges, Force, .. access.All];

    /// <exception cref="CommandException">There is no such scenario.</exception>
    public IReadOnlyList<EtcdScenario> Named(ParseResult parsed) =>
        [.. (parsed.GetValue(scenarios) ?? []).SelectMany(TypedOption.Split).Select(Find).Distinct()];

    /// <exception cref="CommandException">They contradict each other.</exception>
    public RunSettings Read(ParseResult parsed, CommandConsole console)
    {
        var given = parsed.GetValue(endpoints)?.Servers;
        var stray = (given is null ? OfGiven : OfOwn)
            .FirstOrDefault(option => parsed.GetResult(option) is { Implicit: false })?.Name;
        LoadOptions.RefuseIf(
            stray is not null,
            given is null ? $"{stray} needs --endpoints." : $"{stray} is for the lab's own members, not --endpoints.");
        var scale = new LoadScale(parsed.GetValue(duration).Value, parsed.GetValue(clients), parsed.GetValue(rate));
        LoadOptions.RefuseIf(
            scale.Duration.TotalSeconds is < 1 or > 1800,
            "--duration must be from 1s to 30m: the charts have a point for each second.");
        var target = given is null ? null : Target(parsed, console, given);
        return new RunSettings(cluster.Read(parsed), target, scale, cluster.WithoutPrometheus(parsed));
    }

    private static EtcdScenario Find(string word) => EtcdLabRun.All
        .Where((one, number) => word == $"{number}" || word.Equals(one.Name, StringComparison.OrdinalIgnoreCase))
        .FirstOrDefault() ?? throw new CommandException(
            ExitCode.Usage,
            word.StartsWith('-') ? $"there is no option '{word}'." : $"there is no scenario '{word}': {names}.");

    private LabTarget Target(ParseResult parsed, CommandConsole console, IReadOnlyList<Uri> given)
    {
        var points = parsed.GetValue(failpoints)?.Servers ?? [];
        LoadOptions.RefuseIf(
            points.Count > 0 && points.Count != given.Count,
            $"--failpoints names {points.Count} and --endpoints {given.Count}: there is one for each member.");
        return new LabTarget(access.Read(parsed, console, given), points, parsed.GetValue(bridges)?.Servers ?? [])
        {
            TlsFiles = access.Files(parsed, console, given),
        };
    }
}
