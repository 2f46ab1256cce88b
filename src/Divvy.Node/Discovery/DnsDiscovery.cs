using System.Net;
using System.Net.Sockets;

namespace Divvy.Node.Discovery;

/// <summary>The addresses of one name, such as a headless service: its A records, or without any its AAAA records, so
/// that a node with both counts once.</summary>
internal sealed class DnsDiscovery(string name, int port, Func<string, CancellationToken, Task<IPAddress[]>> resolve)
    : INodeDiscovery
{
    public async ValueTask<IReadOnlyList<string>> FindAsync(CancellationToken cancellationToken)
    {
        var all = await resolve(name, cancellationToken);
        var fours = Array.FindAll(all, address => address.AddressFamily == AddressFamily.InterNetwork);
        return [.. (fours.Length > 0 ? fours : all).Select(address => new IPEndPoint(address, port).ToString())];
    }
}
