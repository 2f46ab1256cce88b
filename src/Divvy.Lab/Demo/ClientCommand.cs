using System.CommandLine;
using Divvy.Commands.Admin;
using Divvy.Commands.Logging;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Server.Addresses;
using Microsoft.Extensions.Logging;

namespace Divvy.Lab.Demo;

/// <summary><c>divvy client</c>.</summary>
internal sealed class ClientCommand
{
    private readonly Option<ServerList?> servers = ServerListOption.Create();
    private readonly CredentialOptions credentials = new();
    private readonly Option<string> space = NamespaceOption.Create();
    private readonly Option<string> id = TypedOption.Text(
        "--id", "instance", "ID", "The instance IDs: ID-1 and up, or just ID for a single instance.");
    private readonly Option<int> clients = TypedOption.Number("--clients", 3, 1, 1_000, "The number of instances.");
    private readonly Option<double> capacity = TypedOption.Value(
        "--capacity", 1.0, "N", "The capacity of each instance, relative to other instances.")
        .Require(capacity => capacity is > 0 and < double.PositiveInfinity, "--capacity must be above 0.");
    private readonly Option<string> zone = TypedOption.Text("--zone", "", "Z", "The failure domain.");
    private readonly Option<Duration> duration = TypedOption.Duration(
        "--duration", Duration.Seconds(60), "How long to run before draining; 0s: until stopped.");
    private readonly Option<bool> failover = TypedOption.Flag("--failover", "Kill one of them halfway, abruptly.");
    private readonly Option<int?> port = new("--http")
    {
        Description = "Serve GET /echo/{key} on this port and, one each, on those after it.",
        HelpName = "PORT0",
    };
    private readonly Option<string?> journal = TypedOption.Text(
        "--journal", "FILE", "Append every ownership event to this file, one JSON line each.");
    private readonly Option<Duration> prepareDelay = TypedOption.Duration(
        "--prepare-delay", default, "Simulate taking this long to load a shard.");
    private readonly Option<Duration> yieldDelay = TypedOption.Duration(
        "--yield-delay", default, "Simulate taking this long to release a shard.");
    private readonly Option<Duration> registerTimeout = TypedOption.Duration(
        "--register-timeout", Duration.Seconds(30), "How long to try to get a session.");
    private readonly Option<Duration> drainTimeout = TypedOption.Duration(
        "--drain-timeout", Duration.Seconds(30), "How long to wait for the shards to move away.");
    private readonly Option<LogLevel> logLevel = LogLevelOption.Create();
    private readonly Option<bool> supervised = SupervisedOption.Create();

    private ClientCommand()
    {
    }

    public static Command Create(CommandConsole console)
    {
        var client = new ClientCommand();
        client.port.Validators.Add(TypedOption.InRange("--http", 1, ushort.MaxValue));
        client.port.Validators.Add(result =>
        {
            if (result.Errors.Any() || result.GetValueOrDefault<int?>() is not { } first)
                return;
            var last = first + result.GetValue(client.clients) - 1;
            if (last is > ushort.MaxValue and < 2 * ushort.MaxValue)
                result.AddError($"--http {first} is too high: the last instance would have port {last}.");
        });
        client.failover.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<bool>() && result.GetValue(client.duration).Value == TimeSpan.Zero)
                result.AddError("--failover kills halfway: set a --duration.");
        });
        var command = new Command("client", "Run demo instances in this process.")
        {
            client.servers, client.space, client.id, client.clients, client.capacity, client.zone, client.duration,
            client.failover, client.port, client.journal, client.prepareDelay, client.yieldDelay,
            client.registerTimeout, client.drainTimeout, client.credentials.All, client.logLevel, client.supervised,
        };
        command.SetAction((parsed, cancellationToken) => RunAsync(client.Read(parsed, console), cancellationToken));
        return command;
    }

    private ClientSettings Read(ParseResult parsed, CommandConsole console) => new()
    {
        Servers = ServerListOption.Read(parsed.GetValue(servers), console),
        Credentials = credentials.Read(parsed, console, ServerListOption.Read(parsed.GetValue(servers), console)),
        Namespace = parsed.GetRequiredValue(space),
        Id = parsed.GetRequiredValue(id),
        Clients = parsed.GetValue(clients),
        Capacity = parsed.GetValue(capacity),
        Zone = parsed.GetRequiredValue(zone),
        Duration = parsed.GetValue(duration).Value,
        Failover = parsed.GetValue(failover),
        FirstPort = parsed.GetValue(port),
        Journal = parsed.GetValue(journal),
        PrepareDelay = parsed.GetValue(prepareDelay).Value,
        YieldDelay = parsed.GetValue(yieldDelay).Value,
        RegisterTimeout = parsed.GetValue(registerTimeout).Value,
        DrainTimeout = parsed.GetValue(drainTimeout).Value,
        LogLevel = parsed.GetValue(logLevel),
        IsSupervised = parsed.GetValue(supervised),
    };

    private static async Task<int> RunAsync(ClientSettings settings, CancellationToken cancellationToken)
    {
        using var stop = new StopSignal(settings.IsSupervised, cancellationToken);
        using var telemetry = TelemetryExport.Start();
        await using var fleet = new DemoFleet(settings);
        try
        {
            await fleet.StartAsync(stop.Token);
            var half = settings.Duration == TimeSpan.Zero ? Timeout.InfiniteTimeSpan : settings.Duration / 2;
            await Task.Delay(half, stop.Token);
            if (settings.Failover)
                await fleet.KillOneAsync();
            await Task.Delay(half, stop.Token);
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            // Told to stop before the time was over: the instances drain all the same.
        }
        await fleet.DrainAsync();
        return (int)ExitCode.Ok;
    }
}
