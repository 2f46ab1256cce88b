using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Lab.Options;

namespace Divvy.Lab.Bridging;

/// <summary>The flags of etcd's bridge.</summary>
internal sealed class FaultOptions
{
    private readonly (AcceptFault Fault, Option<bool> Flag)[] ofAccepts =
    [
        Flag(AcceptFault.Delay, "--delay-accept", "Occasionally accept nothing for 3 s."),
        Flag(AcceptFault.ResetListen, "--reset-listen", "Occasionally close the port and open it again."),
    ];
    private readonly (ConnectionFault Fault, Option<bool> Flag)[] ofConnections =
    [
        Flag(ConnectionFault.ImmediateClose, "--immediate-close", "Fault: closed as soon as it is made."),
        Flag(ConnectionFault.Blackhole, "--blackhole", "Fault: no byte arrives, either way."),
        Flag(ConnectionFault.TimeClose, "--time-close", "Fault: closed after 1 to 5 s."),
        Flag(ConnectionFault.WriteRemoteOnly, "--write-remote-only", "Fault: no byte reaches the client."),
        Flag(ConnectionFault.ReadRemoteOnly, "--read-remote-only", "Fault: no byte reaches the server."),
        Flag(ConnectionFault.RandomBlackhole, "--random-blackhole", "Fault: each direction stops after ~10 reads."),
        Flag(ConnectionFault.CorruptSend, "--corrupt-send", "Fault: a byte in 16 KiB to the server is wrong."),
        Flag(ConnectionFault.CorruptReceive, "--corrupt-receive", "Fault: a byte in 16 KiB to the client is wrong."),
    ];
    private readonly Option<Duration> txDelay = GoDuration.Option(
        "--tx-delay", default, "Fault: a delay after each read of up to 4 KiB from the client.");
    private readonly Option<Duration> rxDelay = GoDuration.Option(
        "--rx-delay", default, "Fault: the same from the server.");
    private readonly Option<double> rate = RealOption.Create(
        "--conn-fault-rate", 0, 1, "The share of connections that randomly get one of the given faults, or none.");
    private readonly Option<bool> reorder = TypedOption.Flag(
        "--reorder", "Send every 100 ms, in packets of 32 bytes, the connections in any order.");

    public IEnumerable<Option> All =>
    [
        rate, .. ofConnections.Select(one => one.Flag), txDelay, rxDelay, .. ofAccepts.Select(one => one.Flag), reorder,
    ];

    /// <exception cref="CommandException">There are faults that no connection would get.</exception>
    public FaultPlan Read(ParseResult parsed)
    {
        var faults = Chosen(parsed, ofConnections);
        if (parsed.GetValue(txDelay) != default || parsed.GetValue(rxDelay) != default)
            faults.Add(ConnectionFault.Delay);
        if (faults.Count > 0 && parsed.GetValue(rate) == 0)
            throw new CommandException(ExitCode.Usage, "no connection would get a fault: set --conn-fault-rate too.");
        return new FaultPlan
        {
            OfAccepts = Chosen(parsed, ofAccepts),
            OfConnections = faults,
            Rate = parsed.GetValue(rate),
            TxDelay = parsed.GetValue(txDelay).Value,
            RxDelay = parsed.GetValue(rxDelay).Value,
            Reorders = parsed.GetValue(reorder),
        };
    }

    private static (T, Option<bool>) Flag<T>(T fault, string name, string description) =>
        (fault, TypedOption.Flag(name, description));

    private static List<T> Chosen<T>(ParseResult parsed, IEnumerable<(T Fault, Option<bool> Flag)> all) =>
        [.. all.Where(one => parsed.GetValue(one.Flag)).Select(one => one.Fault)];
}
