using System.ComponentModel;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Divvy.Server.Addresses;

/// <summary>An address to listen on: <c>127.0.0.1:2379</c>, <c>:2379</c> or <c>2379</c> (both loopback),
/// <c>0.0.0.0:2379</c> (all IPv4 interfaces), <c>[::]:2379</c> (all interfaces, IPv4 and IPv6). Port 0 selects a free
/// port.</summary>
[TypeConverter(typeof(TextConverter<ListenAddress>))]
public readonly record struct ListenAddress(IPAddress Address, int Port) : IReadable<ListenAddress>
{
    public static ListenAddress Loopback(int port) => new(IPAddress.Loopback, port);

    public static bool TryParse(string text, out ListenAddress address, out string error)
    {
        address = default;
        error = $"'{text}' is not an address to listen on: write HOST:PORT with a literal address, "
            + "such as 127.0.0.1:2379 or 0.0.0.0:2379, or a port alone for loopback.";
        var colon = text.LastIndexOf(':');
        var host = colon < 0 ? "" : text[..colon].Trim('[', ']');
        if (!int.TryParse(text[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            || port > ushort.MaxValue)
            return false;
        if (host is "" or "localhost")
        {
            address = Loopback(port);
            return true;
        }
        if (!IPAddress.TryParse(host, out var ip))
            return false;
        address = new ListenAddress(ip.Equals(IPAddress.IPv6Any) && !Socket.OSSupportsIPv6 ? IPAddress.Any : ip, port);
        return true;
    }

    /// <summary>Parses a comma-separated list of addresses.</summary>
    public static bool TryParseAll(string text, out IReadOnlyList<ListenAddress>? addresses, out string error)
    {
        var all = new List<ListenAddress>();
        (addresses, error) = (null, "");
        foreach (var part in text.Split(',', StringSplitOptions.TrimEntries))
        {
            if (!TryParse(part, out var address, out error))
                return false;
            all.Add(address);
        }

        addresses = all;
        return true;
    }

    public override string ToString() => new IPEndPoint(Address, Port).ToString();
}
