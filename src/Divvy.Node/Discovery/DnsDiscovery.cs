using System.Net;
using System.Net.Sockets;

namespace Divvy.Node.Discovery;

/// <summary>The addresses of one name, such as a headless service: its A records, or without any its AAAA records, so
/// that a node with both counts once.</summary>
internal sealed class DnsDiscovery(string name, int port, Func<string, CancellationToken, Task<IPAddress[]>> resolve)
    : INodeDiscovery
{
    /// <summary>Reverses the order, for a node whose own address is IPv6.</summary>
    public bool PrefersIPv6 { get; init; }

    public async ValueTask<IReadOnlyList<string>> FindAsync(CancellationToken cancellationToken)
    {
        var all = await resolve(name, cancellationToken);
        var family = PrefersIPv6 ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork;
        var chosen = Array.FindAll(all, address => address.AddressFamily == family);
        return [.. (chosen.Length > 0 ? chosen : all).Select(address => new IPEndPoint(address, port).ToString())];
    }
}
