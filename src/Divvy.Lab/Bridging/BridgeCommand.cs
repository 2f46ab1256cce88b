using System.CommandLine;
using System.Net;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Lab.Experiments;
using Divvy.Server.Addresses;

namespace Divvy.Lab.Bridging;

/// <summary><c>divvy bridge</c>.</summary>
internal static class BridgeCommand
{
    /// <summary>What scripts wait for.</summary>
    public const string ReadyPhrase = "The bridge is up";

    public static Command Create(CommandConsole console)
    {
        var options = new BridgeOptions();
        var control = TypedOption.Of<ListenAddress>(
            "--control", "ADDR", "Where latency, bandwidth and partition are changed over HTTP, on loopback.",
            ListenAddress.TryParse);
        var supervised = SupervisedOption.Create();
        var command = new Command(
            "bridge", "A TCP proxy that simulates a bad network: latency, bandwidth, partitions, etcd's bridge faults.")
        {
            control, supervised,
        };
        options.AddTo(command);
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var settings = options.Read(parsed);
            var address = parsed.GetValue(control);
            if (address != default && !IPAddress.IsLoopback(address.Address))
                throw new CommandException(ExitCode.Usage, "--control listens on loopback only: it requires no login.");
            using var stop = new StopSignal(parsed.GetValue(supervised), cancellationToken);
            var log = TextWriter.Synchronized(console.Error);
            await using var bridge = new Bridge(settings, TimeProvider.System, log.WriteLine);
            await using var http = address == default
                ? null
                : await ControlPort.StartAsync(address, app => app.MapBridge(bridge), stop.Token);
            await console.Output.WriteLineAsync(
                $"{ReadyPhrase}: {bridge.Address} to {settings.Forward.Host}:{settings.Forward.Port},"
                + $" seed {settings.Seed}{(http is null ? "" : $", control {http.Urls.First()}")}",
                CancellationToken.None);
            await await Task.WhenAny(stop.WaitAsync(), bridge.Accepting);
            return (int)ExitCode.Ok;
        });
        return command;
    }
}
