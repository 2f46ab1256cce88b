using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Server.Addresses;

namespace Divvy.Lab.Bridging;

/// <summary>The arguments and options that describe a bridge.</summary>
internal sealed class BridgeOptions
{
    private readonly Argument<string> listen = new("LISTEN")
    {
        Description = "HOST:PORT where clients connect; a port alone is on loopback.",
    };
    private readonly Argument<string> forward = new("FORWARD") { Description = "HOST:PORT of the server." };
    private readonly ShapeOptions both = new("--", "each way");
    private readonly ShapeOptions tx = new("--tx-", "to the server");
    private readonly ShapeOptions rx = new("--rx-", "to the client");
    private readonly FaultOptions faults = new();
    private readonly Option<int?> seed = TypedOption.OptionalNumber(
        "--seed", 0, int.MaxValue, "Reproduce the faults of the run that printed this seed.");

    /// <summary>Each option is taken with one dash as well, as Go's programs take them.</summary>
    public void AddTo(Command command)
    {
        command.Add(listen);
        command.Add(forward);
        Option[] all = [.. both.All, .. tx.All, .. rx.All, .. faults.All, seed];
        foreach (var option in all)
        {
            option.Aliases.Add(option.Name[1..]);
            command.Add(option);
        }
    }

    /// <exception cref="CommandException">They describe none.</exception>
    public BridgeSettings Read(ParseResult parsed)
    {
        var (from, to) = (Address(parsed, listen), Address(parsed, forward));
        if (to.Port == 0 || from.Equals(to))
            throw new CommandException(ExitCode.Usage, "FORWARD must be a server's port: neither 0 nor LISTEN itself.");
        var shape = both.Read(parsed, new LinkShape());
        return new BridgeSettings(new IPEndPoint(Resolve(from.Host), from.Port), to)
        {
            Faults = faults.Read(parsed),
            Tx = tx.Read(parsed, shape),
            Rx = rx.Read(parsed, shape),
            Seed = parsed.GetValue(seed) ?? Random.Shared.Next(),
        };
    }

    private static DnsEndPoint Address(ParseResult parsed, Argument<string> argument)
    {
        var text = parsed.GetRequiredValue(argument);
        var bare = text.Split("://")[^1].TrimEnd('/');
        if (ListenAddress.TryParse(bare, out var literal, out _))
            return new DnsEndPoint(literal.Address.ToString(), literal.Port);
        return bare.Split(':') is [var host, var digits] && Uri.CheckHostName(host) == UriHostNameType.Dns
            && ushort.TryParse(digits, out var port)
            ? new DnsEndPoint(host, port)
            : throw new CommandException(ExitCode.Usage, $"{argument.Name} '{text}' is not an address: use HOST:PORT.");
    }

    private static IPAddress Resolve(string host)
    {
        try
        {
            return IPAddress.TryParse(host, out var literal)
                ? literal
                : Dns.GetHostAddresses(host).OrderBy(address => address.AddressFamily).First();
        }
        catch (SocketException failure)
        {
            throw new CommandException(ExitCode.NotFound, $"LISTEN '{host}': {failure.Message}", failure);
        }
    }
}
