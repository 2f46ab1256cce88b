using System.Net;

namespace Divvy.Server.Addresses;

/// <summary>Debian and Ubuntu list a machine's own name as 127.0.1.1, so a listener on that name is unreachable for
/// peers. Divvy warns instead of guessing another interface, which could expose the data to a public network.</summary>
internal static class LoopbackName
{
    /// <summary>Whether a host name that does not ask for loopback has resolved to it.</summary>
    public static bool IsMisleading(string host, IPAddress resolved) =>
        IPAddress.IsLoopback(resolved) && !IPAddress.TryParse(host, out _)
        && !$".{host}".EndsWith(".localhost", StringComparison.OrdinalIgnoreCase);
}
