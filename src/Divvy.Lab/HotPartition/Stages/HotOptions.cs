using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Lab.HotPartition.Shards;

namespace Divvy.Lab.HotPartition.Stages;

/// <summary>The options that set up the lab: its ports, and what a shard bears.</summary>
/// <param name="usesKnownPorts">Ports that are not said are those of the runbook; else they are free ones, so that the
/// lab runs beside anything.</param>
internal sealed class HotOptions(bool usesKnownPorts)
{
    private static readonly HotSettings Standard = new() { Folder = "" };

    private readonly Option<int?> port = Port("--port", Standard.GatewayPort, "The gateway's port.", usesKnownPorts);
    private readonly Option<int?> shardPort = Port(
        "--shard-port", Standard.ShardPort, "The port of shard 0; the others have those after it.", usesKnownPorts);
    private readonly Option<int?> listen = Port(
        "--listen-port", Standard.ListenPort, "The server's port for instances and etcd clients.", usesKnownPorts);
    private readonly Option<int?> http = Port(
        "--http-port", Standard.HttpPort, "The server's port for its admin API.", usesKnownPorts);
    private readonly Option<int?> prometheus = Port(
        "--prometheus-port", Standard.PrometheusPort, "Prometheus' port, if it is installed; 0: without it.",
        usesKnownPorts, least: 0);
    private readonly Option<int?> traces = Port(
        "--trace-port", Standard.TracePort, "The trace viewer's port, if it is installed; 0: without it.",
        usesKnownPorts, least: 0);
    private readonly Option<int?> otlp = Port(
        "--otlp-port", Standard.OtlpPort, "Where the trace viewer takes traces.", usesKnownPorts);
    private readonly Option<Duration> serviceTime = DataShardCommand.ServiceTime();
    private readonly Option<int> slots = DataShardCommand.Slots();
    private readonly Option<int> queue = DataShardCommand.Queue();

    public void AddTo(Command command) =>
        command.Add([port, shardPort, listen, http, prometheus, traces, otlp, serviceTime, slots, queue]);

    /// <summary>Reads them; the folder is still to be said. <exception cref="CommandException">A port is
    /// taken.</exception></summary>
    public HotSettings Read(ParseResult parsed)
    {
        // The ports of a viewer that is not started can belong to the user's own.
        var startsViewer = HotPrograms.OwnCollector is null && HotPrograms.HasViewer;
        return new HotSettings
        {
            Folder = "",
            GatewayPort = Choose(port, Standard.GatewayPort),
            ShardPort = Choose(shardPort, Standard.ShardPort, HotSettings.Shards),
            ListenPort = Choose(listen, Standard.ListenPort),
            HttpPort = Choose(http, Standard.HttpPort),
            PrometheusPort = Choose(prometheus, Standard.PrometheusPort),
            TracePort = startsViewer ? Choose(traces, Standard.TracePort) : 0,
            OtlpPort = startsViewer ? Choose(otlp, Standard.OtlpPort) : 0,
            ServiceTime = parsed.GetValue(serviceTime).Value,
            Slots = parsed.GetValue(slots),
            Places = parsed.GetValue(queue),
        };

        int Choose(Option<int?> option, int known, int count = 1)
        {
            if (parsed.GetValue(option) is 0)
                return 0;
            if (parsed.GetValue(option) is null && !usesKnownPorts)
                return FreePort.Find(count);
            var first = parsed.GetValue(option) ?? known;
            foreach (var one in Enumerable.Range(first, count).Where(one => !FreePort.CanListen(one)))
            {
                throw new CommandException(
                    ExitCode.Conflict,
                    $"port {one} is taken: stop what listens there, or choose another with {option.Name}");
            }
            return first;
        }
    }

    private static Option<int?> Port(string name, int standard, string description, bool usesKnownPorts, int least = 1)
    {
        var instead = usesKnownPorts ? $"{standard}" : "a free one";
        return TypedOption.OptionalNumber(
            name, least, ushort.MaxValue - HotSettings.Shards, $"{description} Default: {instead}.");
    }
}
